import { execFile } from 'node:child_process';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import type { Release } from '../../../recipes/middleware/kits/kit.ts';
import { type Cluster, exitOf, startCluster } from '../../../support/cluster.ts';
import { jetStreamConfig } from '../../../support/decisions-stream.ts';
import { Undo } from '../../../support/undo.ts';
import { buildRelease } from '../../upgrade/release.ts';
import { contentsOf, type Expected, type RecordedStream } from './contents.ts';
import { ask, askWithSession, endpointOf, FORM, HOOKED, keysAt, lineOf, SERVICES } from './services.ts';

/*
 * Builds a release from the history, uses its recipes and its tools, and records what they store in the folder of its
 * version: `node --import tsx test/compatibility/recorded/releases/main.ts <commit>`. A call that a release may refuse
 * only prints its error.
 */

const run = promisify(execFile);
const undo = new Undo();
const [commit = 'HEAD'] = process.argv.slice(2);
const built = await buildRelease(commit);
undo.add(() => rm(built, { recursive: true }));
const main = join(built, 'dist/cli/main.js');
const load = (file: string) => import(pathToFileURL(join(built, 'dist', file)).href);
const folder = join(import.meta.dirname, JSON.parse(await readFile(join(built, 'package.json'), 'utf8')).version);
const save = (file: string, data: object) => writeFile(join(folder, file), `${JSON.stringify(data, undefined, 2)}\n`);

try {
  await rm(folder, { recursive: true, force: true });
  await mkdir(folder);
  const registers = await record('member', recordData);
  const atMs = Date.now();
  const responses = await record('middleware', (release) => recordMiddleware(release, atMs));
  await save('expected.json', { commit, atMs, registers, responses } satisfies Expected);
} finally {
  await undo.all();
}
// Some handlers never end.
process.exit();

/** Lets a task use a cluster of one, and keeps the store. */
async function record<Result>(name: string, task: (release: Release, cluster: Cluster) => Promise<Result>) {
  const jetStream = await jetStreamConfig();
  undo.add(jetStream.remove);
  const cluster = await startCluster({ members: ['n1'], main, config: jetStream.config });
  undo.add(cluster.stop);
  await cluster.ready();
  const registers = (await load('index.js')).createRegisters(cluster.connection, { timeoutMs: 60_000 });
  const result = await task({ recipes: await load('recipes/index.js'), registers }, cluster);
  cluster.process('n1').signal('SIGTERM');
  await exitOf(cluster.process('n1'));
  await run('tar', ['-C', dirname(cluster.dataDir('n1')), '-czf', join(folder, `${name}.tar.gz`), 'n1']);
  return result;
}

/** Starts a task that never ends, as if its process had crashed. Resolves once the task has begun. */
function crashIn(start: (work: () => Promise<never>) => Promise<unknown>): Promise<void> {
  return new Promise((begun, failed) => void start(() => new Promise(() => begun())).catch(failed));
}

async function recordData(release: Release, cluster: Cluster) {
  const { registers } = release;
  const stele = (...args: string[]) => run(process.execPath, [main, ...args, '--nats', cluster.url]);
  await registers.write('orders.17', { owner: 'alice' }, { opId: 'op-1' });
  await registers.write('bytes.none', new Uint8Array(0));
  await registers.write('bytes.binary', Uint8Array.of(0, 255, 10, 128));
  await registers.write('bytes.json', Buffer.from('{ "n": 1.0 }'));
  await registers.write('people.7.address', 'erased');
  await registers.retire('people.7');
  await registers.retire('events', { keep: '30d' });
  await useRecipes(release);

  // The member fills the stream with all of these, and publishes the last one as it is decided.
  await stele('stream', 'create');
  const isWhole = () => stele('stream', 'verify').then(Boolean, () => false);
  while (!(await isWhole())) await sleep(200);
  await stele('backup', join(folder, 'n1.backup'), '--member', 'n1');
  await registers.write('after.the-backup', 'late');
  while (!(await isWhole())) await sleep(200);
  await save('stream.json', await streamOf(cluster));
  if (/^ +backup/m.test((await run(process.execPath, [main, 'stream', '--help'])).stdout))
    await stele('stream', 'backup', join(folder, 'stream.backup'));
  await writeFile(join(folder, 'export.jsonl'), (await stele('export')).stdout);
  return await contentsOf(registers);
}

async function useRecipes({ recipes, registers }: Release): Promise<void> {
  for (const [key, result] of Object.entries({ json: { paid: 20 }, bytes: Buffer.from('{"error":1}') })) {
    await recipes.runIdempotent(registers, { scope: 'payments', caller: 'ada', key, payload: 5 }, () => result);
    await recipes.runOnce(registers, `jobs.${key}`, 'worker', async () => result).catch(console.warn);
  }
  await recipes.runOnce(registers, 'jobs.failed', 'worker', () => Promise.reject(new Error('no paper'))).catch(String);
  await recipes.withIdempotencyKey(registers, 'keys.1', async () => 'receipt');
  await recipes.claim(registers, 'users.ada', 'account-1');
  await recipes.commit(registers, 'transactions.1', Promise.resolve());

  const log = new recipes.SharedLog(registers, 'ledger');
  for (const entry of ['trimmed', 'first', { second: 2 }]) await log.append([entry]);
  await registers.retire('ledger', { before: 1 });

  await recipes.elect(registers, 'elected', 'bob', await recipes.elect(registers, 'elected', 'ann'));
  if (recipes.lead === undefined) return;
  for (const result of [1, 2]) await recipes.lead(registers, 'resigned', () => result);
  await crashIn((work) => recipes.lead(registers, 'crashed', work, { leaseMs: 2_000 }));
}

async function streamOf({ connection }: Cluster): Promise<RecordedStream> {
  const { streams } = await connection.jetstreamManager();
  const { config, state } = await streams.info('register_decided');
  const messages = Array.from({ length: state.last_seq }, async (_, at) => {
    const { subject, header, data } = await streams.getMessage(config.name, { seq: at + 1 });
    const headers = Object.fromEntries(header.keys().map((name) => [name, header.get(name)]));
    return { subject, headers, base64: Buffer.from(data).toString('base64') };
  });
  return { config, messages: await Promise.all(messages) };
}

async function recordMiddleware(release: Release, atMs: number): Promise<Expected['responses']> {
  const responses: Expected['responses'] = {};
  if (release.recipes.expressIdempotency !== undefined) {
    for (const service of [...SERVICES, HOOKED])
      responses[service.scope] = lineOf(await ask(release, service, { visitor: 1 }));
    await askWithSession(release, {});
  }
  const paying = (request: Request) => new Response(`paid for ${request.headers.get('Idempotency-Key')}`);
  for (const [options, key] of keysAt(atMs)) await endpointOf(release, options, paying)(key);
  await endpointOf(release, { scope: 'fetch.plain' }, paying)(...FORM);
  await endpointOf(release, { scope: 'fetch.added' }, paying)('before keep');
  await endpointOf(release, { scope: 'fetch.added', keep: '1d' }, paying)('with keep').catch(console.warn);
  const headers = { 'Transfer-Encoding': 'chunked', Connection: 'keep-alive', 'X-Own': '1' };
  await endpointOf(release, { scope: 'fetch.transport' }, () => new Response('paid', { headers }))();

  const failing = () => Promise.reject(new Error('The bank is down.'));
  const released = endpointOf(release, { scope: 'fetch.released', releaseOnError: true }, failing);
  for (const key of ['same', 'other']) await released(key).catch(String);
  const claims = { running: { leaseMs: 86_400_000 }, crashed: { leaseMs: 500, leaseMsMax: 1_000 } };
  for (const [key, lease] of Object.entries(claims))
    await crashIn((work) => endpointOf(release, { scope: 'fetch.claimed', ...lease }, work)(key));
  await sleep(1_000);
  return responses;
}
