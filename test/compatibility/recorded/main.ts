import { execFile } from 'node:child_process';
import { copyFile, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { storeFileOf } from '../../../src/store/files.ts';
import { type Cluster, exitOf, startCluster } from '../../support/cluster.ts';
import { type Recorded, showStates } from './states.ts';

/*
 * Records the stores and a backup of three members of a built checkout, by default this one, for the versions to come:
 * `node --import tsx test/compatibility/recorded/main.ts [checkout]`. It replaces the recording of the schema that these stores have.
 */

const run = promisify(execFile);
const MEMBERS = ['n1', 'n2', 'n3'];
/** The place of `PRAGMA user_version` in the header of a file of SQLite. */
const USER_VERSION_OFFSET = 60;
const dist = join(resolve(process.argv[2] ?? join(import.meta.dirname, '../../..')), 'dist');
const main = join(dist, 'cli/main.js');
const load = (file: string) => import(pathToFileURL(join(dist, file)).href);
const { createRegisters }: typeof import('../../../src/index.ts') = await load('index.js');
const { runIdempotent }: typeof import('../../../src/recipes/index.ts') = await load('recipes/index.js');
const { openStore }: typeof import('../../../src/store/open.ts') = await load('store/open.js');

const cluster = await startCluster({ main });
try {
  await cluster.ready();
  const registers = createRegisters(cluster.connection, { timeoutMs: 60_000 });
  await registers.write('orders.17', { owner: 'alice' }, { opId: 'op-1' });
  await registers.write('orders.18', 'bob');
  await registers.write('empty.bytes', new Uint8Array(0));
  await registers.write(
    'all.bytes',
    Uint8Array.from({ length: 256 }, (_, byte) => byte),
  );
  await runIdempotent(registers, { scope: 'payments', caller: 'ada', key: 'key-1', payload: 5 }, () => 'paid');
  for (const name of ['people.7.address', 'log.1', 'log.2']) await registers.write(name, `value of ${name}`);
  await registers.retire('people.7');
  await registers.retire('log', { before: 2 });
  await registers.retire('events', { keep: '30d' });
  const isErased = async () =>
    (await cluster.ready()).every(
      ({ retirement }) => retirement?.rules === 3 && retirement.erasedEntries === retirement.entries,
    );
  while (!(await isErased())) await sleep(100);
  const backup = cluster.dataDir('n1.backup');
  await run(process.execPath, [main, 'backup', backup, '--member', 'n1', '--nats', cluster.url]);

  // Only the home accepts this one, and the others choose another value for it.
  await stop(cluster, ['n2', 'n3']);
  await writeInVain(cluster, 'contested', 'of n1');
  await stop(cluster, ['n1']);
  for (const member of ['n2', 'n3']) cluster.start(member, undefined, [], main);
  await cluster.ready(['n2', 'n3']);
  await registers.write('contested', 'of the others');
  await registers.write('by.a.stand-in', 'carol');

  // A lone member gets no further than its own promise. It is killed, so its store has a log.
  await stop(cluster, ['n3']);
  await writeInVain(cluster, 'promised', 'never');
  await cluster.kill('n2');

  const schema = (await readFile(storeFileOf(cluster.dataDir('n1')))).readUInt32BE(USER_VERSION_OFFSET);
  const folder = join(import.meta.dirname, `schema-${schema}`);
  await mkdir(folder, { recursive: true });
  await copyFile(backup, join(folder, 'n1.backup'));
  await run('tar', ['-C', join(cluster.dataDir('n1'), '..'), '-czf', join(folder, 'members.tar.gz'), ...MEMBERS]);
  const states: Recorded = {};
  for (const member of MEMBERS) states[member] = await statesOf(cluster.dataDir(member));
  await writeFile(join(folder, 'states.json'), `${JSON.stringify(states, undefined, 2)}\n`);
} finally {
  await cluster.stop();
}

async function stop({ process: processOf }: Cluster, members: readonly string[]): Promise<void> {
  for (const member of members) processOf(member).signal('SIGTERM');
  for (const member of members) await exitOf(processOf(member));
}

async function writeInVain({ connection }: Cluster, name: string, value: string): Promise<void> {
  const reply = await connection.request(`register.write.${name}`, value, { timeout: 60_000 });
  if (reply.headers?.get('Register-Outcome') !== 'unknown') throw new Error(`The write of ${name} should end unknown`);
}

/** Reads the states out of a copy, because opening a store changes it. */
async function statesOf(dataDir: string): Promise<Recorded[string]> {
  const copy = await mkdtemp(join(tmpdir(), 'stele-recorded-'));
  try {
    await run('cp', ['-r', `${dataDir}/.`, copy]);
    const store = await openStore({ dataDir: copy });
    const shown = await showStates(store);
    await store.close();
    return shown;
  } finally {
    await rm(copy, { recursive: true, force: true });
  }
}
