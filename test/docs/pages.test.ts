import { afterAll, beforeAll, expect, test } from 'vitest';
import { drawPicture } from '../../scripts/demo/picture.ts';
import { readmeSession, recordSession } from '../../scripts/demo/session.ts';
import { parseConsole, runShown } from '../../scripts/demo/shell.ts';
import { type Cluster, startCluster } from '../support/cluster.ts';
import { createDecisionsStream, jetStreamConfig } from '../support/decisions-stream.ts';
import { temporaryDirectory } from '../support/host.ts';
import { undo } from '../support/undo.ts';
import { blocksOf, readPage, shownIn, startText } from './page.ts';

const URL_SHOWN = 'nats://127.0.0.1:4222';

let cluster: Cluster;
let jetStream: Awaited<ReturnType<typeof jetStreamConfig>>;
beforeAll(async () => {
  jetStream = await jetStreamConfig();
  cluster = await startCluster({ config: jetStream.config });
  await createDecisionsStream(cluster.connection);
  await cluster.ready();
});
afterAll(async () => {
  await cluster?.stop();
  await jetStream?.remove();
});

test.each(['docs/GUIDE.md', 'docs/RECIPES.md', 'docs/IDEMPOTENCY.md', 'docs/LOCKS.md', 'docs/STREAM.md'])(
  'the examples of %s run as they stand, one after the other, and print what their comments say',
  async (path) => {
    // The embedded member needs a store: operations.test.ts runs that example.
    const blocks = blocksOf(path, 'ts').filter((text) => !text.includes('createNode'));
    const examples = blocks.join('\n');
    expect(blocks).not.toEqual([]);
    const { code, stdout, stderr } = await (
      await startText(`${examples.replaceAll(URL_SHOWN, cluster.url)}\nprocess.exit();\n`)
    ).ended;
    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
    expect(stdout.trimEnd().split('\n')).toEqual(shownIn(examples));
  },
);

/** Finds the program of README that contains some code, and points it to the cluster of these tests. */
function readmeProgram(code: string): string {
  const program = blocksOf('README.md', 'js').find((block) => block.includes(code));
  if (program === undefined) throw new Error(`README has no program with ${code}`);
  return program.replace(URL_SHOWN, cluster.url);
}

/** Finds a command that README gives in its text. */
function readmeCommand(name: string): string {
  const [command] = new RegExp(`(?<=\`)npx stele ${name} [^\`]+`).exec(readPage('README.md')) ?? [];
  if (command === undefined) throw new Error(`README has no command ${name}`);
  return command;
}

async function expectToPrintItsComments(program: string): Promise<void> {
  const { ended } = await startText(program);
  expect(await ended).toMatchObject({ code: 0, stderr: '', stdout: `${shownIn(program).join('\n')}\n` });
}

test.each([
  ['a plain NATS request', "'register.write'"],
  ['the library', 'registers.read('],
])('README writes a register with %s', (_way, code) => expectToPrintItsComments(readmeProgram(code)));

test('README changes a cell and takes a lock', () => expectToPrintItsComments(readmeProgram('withLock(')));

test('the subscriber of README gets the decision of the write that README suggests', async () => {
  const program = readmeProgram('nats.subscribe(');
  // The program subscribes before this callback runs, so the flush confirms the subscription.
  const confirm = "setImmediate(() => nats.flush().then(() => console.log('subscribed')));";
  const running = await startText(program.replace('for await', `${confirm}\nfor await`));
  undo.add(() => running.process.kill('SIGKILL'));
  await running.untilPrinted(/subscribed/);
  await runShown(readmeCommand('write'), cluster.url);
  await running.untilPrinted(/tickets\.19 .*\n/);
  running.process.kill('SIGKILL');
  expect((await running.ended).stdout).toContain(`\n${shownIn(program)[0]}\n`);
});

test('the embedded member of README serves beside another cluster', async () => {
  const dataDir = await temporaryDirectory();
  await runShown(readmeCommand('init').replace('./n1', dataDir), cluster.url);
  await expectToPrintItsComments(readmeProgram('createNode').replace('./n1', dataDir));
});

test('the commands of the guide print what it shows', async () => {
  const shown = blocksOf('docs/GUIDE.md', 'console').flatMap(parseConsole);
  expect(shown).not.toEqual([]);
  for (const { command, output } of shown) expect(await runShown(command, cluster.url), command).toBe(output);
});

test('the first session of README prints what README and its picture show: run `npm run demo` after a change', async () => {
  const steps = await recordSession(cluster);
  expect(steps.filter(({ command }) => command !== '')).toMatchObject(readmeSession());
  expect(drawPicture(steps)).toBe(readPage('docs/figures/demo.svg'));
});

test('every recipe that is exported has its place on its page', async () => {
  const page = ['RECIPES', 'IDEMPOTENCY', 'CELLS', 'LOCKS'].map((name) => readPage(`docs/${name}.md`)).join('');
  for (const name of Object.keys(await import('../../src/recipes/index.ts'))) {
    const shown = name.endsWith('Error') ? `\`${name}\`` : `recipes.${name}(`.replace(/(SharedLog|Cell)\(/, '$1<');
    expect(page).toContain(shown);
  }
});
