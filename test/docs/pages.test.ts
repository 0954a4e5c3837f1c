import { afterAll, beforeAll, expect, test } from 'vitest';
import { drawPicture } from '../../scripts/demo/picture.ts';
import { readmeSession, recordSession } from '../../scripts/demo/session.ts';
import { parseConsole, runShown } from '../../scripts/demo/shell.ts';
import { type Cluster, startCluster } from '../support/cluster.ts';
import { createDecisionsStream, jetStreamConfig } from '../support/decisions-stream.ts';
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

test.each(['README.md', 'docs/GUIDE.md', 'docs/RECIPES.md', 'docs/IDEMPOTENCY.md', 'docs/STREAM.md'])(
  'the examples of %s run as they stand, one after the other, and print what their comments say',
  async (path) => {
    // The embedded member needs a store: operations.test.ts runs that example.
    const blocks = blocksOf(path, path === 'README.md' ? 'js' : 'ts').filter((text) => !text.includes('createNode'));
    const examples = blocks.join('\n');
    expect(blocks).not.toEqual([]);
    const { code, stdout, stderr } = await (
      await startText(`${examples.replaceAll(URL_SHOWN, cluster.url)}\nprocess.exit();\n`)
    ).ended;
    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
    expect(stdout.trimEnd().split('\n')).toEqual(shownIn(examples));
  },
);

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
  const page = readPage('docs/RECIPES.md') + readPage('docs/IDEMPOTENCY.md');
  for (const name of Object.keys(await import('../../src/recipes/index.ts'))) {
    const shown = name.endsWith('Error') ? `\`${name}\`` : `recipes.${name}(`.replace('SharedLog(', 'SharedLog<');
    expect(page).toContain(shown);
  }
});
