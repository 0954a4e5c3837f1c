import { execFile } from 'node:child_process';
import { readdir } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { promisify } from 'node:util';
import ts from 'typescript';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { initStore } from '../../../src/node/index.ts';
import { run, startScript } from '../../cli/support.ts';
import { blocksOf, ROOT, shownIn, startText } from '../../docs/page.ts';
import { createProject, type Project } from '../../package/project.ts';
import { type Cluster, startCluster } from '../../support/cluster.ts';
import { createDecisionsStream, jetStreamConfig } from '../../support/decisions-stream.ts';
import { temporaryDirectory } from '../../support/host.ts';
import { extract } from '../upgrade/release.ts';
import { needRelease } from '../upgrade/releases.ts';
import { LAST_VERSION } from './last-release.ts';

/* The programs of the last release's manual, in a project that has installed this build. */

const URL_SHOWN = 'nats://127.0.0.1:4222';
const PAGES = ['GUIDE', 'RECIPES', 'IDEMPOTENCY', 'STREAM'];

let project: Project;
let cluster: Cluster;
let jetStream: Awaited<ReturnType<typeof jetStreamConfig>>;
beforeAll(async () => {
  const commit = await needRelease(LAST_VERSION);
  project = await createProject();
  await project.link('express', '@types/express', 'fastify', 'hono', '@hono/node-server', 'vitest');
  await extract(commit, project.directory, ['README.md', 'docs', 'examples']);
  jetStream = await jetStreamConfig();
  cluster = await startCluster({ config: jetStream.config });
  await createDecisionsStream(cluster.connection);
  await cluster.ready();
});
afterAll(async () => {
  await cluster?.stop();
  await jetStream?.remove();
  await project?.remove();
});

const pathOf = (file: string) => join(project.directory, file);
const blocksIn = (page: string, language = 'ts') => blocksOf(relative(ROOT, pathOf(`${page}.md`)), language);
const isMember = (block: string) => block.includes('createNode');
const programOf = (page: string) =>
  blocksIn(`docs/${page}`)
    .filter((block) => !isMember(block))
    .join('\n');
const memberProgram = () => blocksIn('docs/GUIDE').filter(isMember).join('\n');

async function expectToPrint(program: string, lines: readonly string[]): Promise<void> {
  const { ended } = await startText(program.replaceAll(URL_SHOWN, cluster.url));
  expect(await ended).toMatchObject({ code: 0, stderr: '', stdout: `${lines.join('\n')}\n` });
}

test('the pages and the examples compile', async () => {
  const pages = [...PAGES, 'TEST-YOUR-SERVICE'];
  for (const page of pages) await project.write(`${page}.ts`, programOf(page));
  await project.write('member.ts', memberProgram());
  const examples = (await readdir(pathOf('examples'))).filter((name) => name.endsWith('.ts'));
  const files = [...[...pages, 'member'].map((name) => `${name}.ts`), ...examples.map((name) => `examples/${name}`)];
  expect(project.compile(files, { module: ts.ModuleKind.NodeNext })).toEqual([]);
});

test.each(PAGES)('the examples of %s.md print what their comments say', async (page) => {
  await expectToPrint(`${programOf(page)}\nprocess.exit();\n`, shownIn(programOf(page)));
});

test.each(["'register.write'", 'registers.read('])('the program of README with %s does so too', async (code) => {
  const program = blocksIn('README', 'js').find((block) => block.includes(code)) ?? '';
  await expectToPrint(program, shownIn(program));
});

test('the tests of TEST-YOUR-SERVICE.md and of the Fastify example pass', async () => {
  await project.write('examples/fastify/page.test.ts', programOf('TEST-YOUR-SERVICE'));
  const args = [pathOf('node_modules/vitest/vitest.mjs'), 'run', '--testTimeout', '60000'];
  // The example starts its service from the working directory.
  const options = { cwd: pathOf('examples/fastify'), env: { PATH: process.env.PATH, NO_COLOR: '1' } };
  expect((await promisify(execFile)(process.execPath, args, options)).stdout).toMatch(/Tests +4 passed/);
});

test('the embedded member of the guide serves', async () => {
  const dataDir = await temporaryDirectory();
  await initStore({ dataDir, member: 'n1', members: ['n1'], cluster: 'shop' });
  const running = await startText(memberProgram().replace(URL_SHOWN, cluster.url).replace('./data/n1', dataDir));
  onTestFinished(() => running.ended.then(() => undefined));
  onTestFinished(() => void running.process.kill('SIGKILL'));
  const env = { STELE_NATS: cluster.url, STELE_PREFIX: 'shop' };
  expect(await run(['write', 'embedded', 'v', '--timeout', '60000'], { env })).toMatchObject({ code: 0 });
  await running.untilPrinted(/decided embedded/);
});

const startExample = (name: string, environment = {}) =>
  startScript(pathOf(`examples/${name}.ts`), [], { STELE_NATS: cluster.url, ...environment });

test.each([
  ['claim', /taken by/g, 9],
  ['idempotency-key', /: \{/g, 4],
  ['run-once', /knows: 12 pages/g, 4],
  ['commit', /undoes it/g, 4],
  ['shared-log', /(ann|bob|cy) (takes|pays) \d/g, 18],
])('the example %s prints %s %i times', async (name, line, count) => {
  const { code, stdout, stderr } = await startExample(name).ended;
  expect({ code, stderr, count: stdout.match(line)?.length }).toEqual({ code: 0, stderr: '', count });
});

test.each([
  ['leader', /works in epoch 1/],
  ['microservice', /Ctrl-C/],
  ['idempotent-endpoint', /http:\S+\n/],
])('the example %s gets as far as %s', async (name, line) => {
  const running = startExample(name, { PORT: '0', STELE_DATA: join(await temporaryDirectory(), 'signup') });
  onTestFinished(() => void running.process.kill('SIGKILL'));
  await running.untilPrinted(line);
});
