import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import ts from 'typescript';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { startScript } from '../cli/support.ts';
import { deadLinksIn } from '../docs/links.ts';
import { blocksOf } from '../docs/page.ts';
import { freePort } from '../support/host.ts';
import { startNatsServer } from '../support/nats-server.ts';
import { createProject, type Project } from './project.ts';

const README_URL = 'nats://127.0.0.1:4222';

let project: Project;
let example: string;
beforeAll(async () => {
  project = await createProject();
  example = blocksOf('README.md', 'js').find((block) => block.includes('createRegisters')) ?? '';
  await project.write('readme.ts', example);
  const guide = blocksOf('docs/GUIDE.md', 'ts');
  const isMember = (block: string) => block.includes('createNode');
  await project.write('guide.ts', guide.filter((block) => !isMember(block)).join('\n'));
  await project.write('member.ts', guide.filter(isMember).join('\n'));
  await project.write('everything.ts', EVERYTHING);
});
afterAll(() => project.remove());

test('every link of every packed page leads to a packed file', async () => {
  const root = join(project.directory, 'node_modules/stele');
  const files = await filesIn(root);
  expect(files).toContain('docs/internals/PAXOS.md');
  expect(deadLinksIn(root, files)).toEqual([]);
});

async function filesIn(root: string, folder = '.'): Promise<string[]> {
  const entries = await readdir(join(root, folder), { withFileTypes: true });
  const paths = entries
    .filter(({ name }) => name !== 'node_modules')
    .map((entry) => (entry.isDirectory() ? filesIn(root, join(folder, entry.name)) : [join(folder, entry.name)]));
  return (await Promise.all(paths)).flat();
}

/** What a program does with the rest of the library, and what API.md shows. */
const EVERYTHING = `
import { connect, type NatsConnection } from 'nats';
import { createRegisters, type Registers, RefusedError, SteleError, type WatchItem } from 'stele';
import type { SteleNode } from 'stele/node';
import { claim, SharedLog } from 'stele/recipes';

export async function use(connection: NatsConnection, node: SteleNode): Promise<string> {
  const registers: Registers = createRegisters(connection, { prefix: 'other' });
  for await (const item of registers.watch('orders.>')) if (item.type !== 'gap') console.log(item.name, item.value);
  // @ts-expect-error A loop must test the type before it takes a name.
  for await (const { name } of registers.watch('orders.>')) console.log(name);
  // @ts-expect-error The same holds for a value.
  for await (const { value } of registers.watch('orders.>')) console.log(value);
  for await (const item of registers.watch()) show(item);
  for await (const { sequence, name } of registers.decisions({ durable: 'a', from: 'now' })) console.log(sequence, name);
  const copied: unknown = await (await registers.mirror('orders.>', { bytesMax: 1_000 })).read('orders.17');
  if (copied !== undefined) return typeof copied;
  const { winner } = await registers.waitFor('a', { timeoutMs: 1, signal: AbortSignal.timeout(1) });
  const error: unknown = await registers.find('a').catch((thrown: unknown) => thrown);
  if (error instanceof RefusedError) return String(error.status);
  return error instanceof SteleError ? error.code : winner + node.status().member;
}
function show(item: WatchItem): number {
  return item.type === 'gap' ? item.toMs - item.fromMs : item.bytes.length;
}
export const registers = createRegisters(await connect());
export const log = new SharedLog<string>(registers, (await claim(registers, 'a', 'b')).owner);
`;

describe('TypeScript, beside another copy of nats, takes the examples of the docs and the rest for', () => {
  const { ModuleKind, ModuleResolutionKind } = ts;
  test.each([
    ['node16', { module: ModuleKind.Node16 }],
    ['nodenext', { module: ModuleKind.NodeNext }],
    ['bundler', { module: ModuleKind.ESNext, moduleResolution: ModuleResolutionKind.Bundler }],
    ['node10', { module: ModuleKind.ESNext, moduleResolution: ModuleResolutionKind.Node10, ignoreDeprecations: '6.0' }],
  ])('%s', (_name, options) => {
    expect(project.compile(['readme.ts', 'guide.ts', 'member.ts', 'everything.ts'], options)).toEqual([]);
  });

  test('a program without the types of Node, which has every declaration checked', () => {
    const lib = ['lib.es2023.d.ts', 'lib.dom.d.ts'];
    const options = { module: ModuleKind.NodeNext, lib, types: [], skipLibCheck: false };
    expect(project.compile(['everything.ts'], options)).toEqual([]);
  });

  test('no types of nats at all, as far as the client goes', async () => {
    const { directory } = project;
    const seen = new Set<string>();
    const visit = async (file: string): Promise<void> => {
      if (seen.has(file)) return;
      seen.add(file);
      const text = await readFile(file, 'utf8');
      expect(text, file).not.toMatch(/from 'nats'|import\('nats'\)/);
      for (const [, to = ''] of text.matchAll(/from '(\.[^']+)\.[jt]s'/g)) await visit(join(file, '..', `${to}.d.ts`));
    };
    await visit(join(directory, 'node_modules/stele/dist/index.d.ts'));
    expect(seen.size).toBeGreaterThan(3);
  });
});

test('errors of the other copy are told apart: nobody serves, a time-out, a closed connection', async () => {
  const nats = await startNatsServer();
  await project.write(
    'errors.mjs',
    `
import { connect, NatsError } from 'nats';
import { createRegisters } from 'stele';
const connection = await connect({ servers: '${nats.url}' });
const registers = createRegisters(connection, { timeoutMs: 1500 });
let served = 0;
const say = async (what, doing) => {
  const { code, status, cause } = await doing.catch((error) => error);
  console.log(JSON.stringify([what, code, status, cause instanceof NatsError]));
};
await say('nobody', registers.write('a', 1));
await say('nobody', registers.read('a'));
connection.subscribe('register.>', { callback: () => { served += 1; } });
await say('silence', createRegisters(connection, { timeoutMs: 1500, tryTimeoutMs: 100 }).write('a', 1));
console.log(JSON.stringify(['tries', served > 1]));
const items = registers.watch();
await connection.close();
await say('closed', registers.write('a', 1));
await say('closed', (async () => { for await (const item of items) console.log(item); })());
`,
  );
  try {
    const { stdout, stderr, code } = await startScript(join(project.directory, 'errors.mjs')).ended;
    expect({ stderr, code }).toEqual({ stderr: '', code: 0 });
    expect(
      stdout
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line) as unknown),
    ).toEqual([
      ['nobody', 'STELE_REFUSED', 503, true],
      ['nobody', 'STELE_REFUSED', 503, true],
      ['silence', 'STELE_UNKNOWN', undefined, true].map((part) => part ?? null),
      ['tries', true],
      ['closed', 'STELE_REFUSED', 503, true],
      ['closed', 'STELE_REFUSED', 503, false],
    ]);
  } finally {
    await nats.stop();
  }
});

test('a whole cluster of the packed command line serves the example of the README, and require() and import() find it too', async () => {
  const port = await freePort();
  const url = `nats://127.0.0.1:${port}`;
  const main = join(project.directory, 'node_modules/stele/dist/cli/main.js');
  const dev = startScript(main, ['dev', '--port', String(port), '--data', join(project.directory, 'data')]);
  try {
    await dev.untilPrinted(/Try next/);
    await project.write('library.mts', `${example.replace(README_URL, url)}\nprocess.exit();\n`);
    const { stdout, stderr } = await startScript(join(project.directory, 'library.mts')).ended;
    expect({ stdout, stderr }).toEqual({ stdout: "won { owner: 'alice' }\n{ owner: 'alice' }\n", stderr: '' });
    const required =
      "const show = (library) => console.log(typeof library.createRegisters); show(require('stele')); import('stele').then(show);";
    await project.write('required.cjs', required);
    expect((await startScript(join(project.directory, 'required.cjs')).ended).stdout).toBe('function\nfunction\n');
  } finally {
    dev.process.kill('SIGTERM');
    await dev.ended;
  }
});
