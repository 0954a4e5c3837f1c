import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { cp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { createRegisters } from '../../src/client/index.ts';
import { commandsBelow } from '../docs/commands.ts';
import { type Cluster, exitOf, startCluster } from '../support/cluster.ts';
import { MAIN } from '../support/command.ts';
import { temporaryDirectory } from '../support/host.ts';

const MEMBERS = ['n1', 'n2', 'n3'];
const [BACKUP, ...AFTER] = commandsBelow('docs/RUNBOOK.md', 'Most members are lost').map(({ text }) => text);
const RESTORE = /^stele restore .* --data \S+/m.exec(AFTER.join('\n'))?.[0] ?? '';
const [REWRITE = ''] = commandsBelow('docs/RUNBOOK.md', 'From directories').map(({ text }) => text);
const NEW_STORE = '/var/lib/stele/new';

let cluster: Cluster;
let directory: string;
beforeEach(async () => {
  directory = await temporaryDirectory();
  cluster = await startCluster();
  await cluster.ready();
  await write('old', 500);
  await expect.poll(async () => (await cluster.ready()).map(({ registers }) => registers)).toEqual([500, 500, 500]);
});
afterEach(() => cluster?.stop());

/** Runs commands of the page as a shell does, in the directory with the backups. */
async function runShown(commands: string): Promise<string> {
  const script = `set -e\nstele() { "$NODE" "$MAIN" "$@"; }\n${commands}`;
  const env = { ...process.env, NODE: process.execPath, MAIN, STELE_NATS: cluster.url };
  const { stdout } = await promisify(execFile)('sh', ['-c', script], { cwd: directory, env });
  return stdout;
}

/** Backs up a member as the page says, while it has no quorum. */
async function backUpAlone(id: string, dataDir: string): Promise<void> {
  const member = cluster.start(id, dataDir);
  await expect.poll(member.log).toContain('"state":"joining"');
  await runShown((BACKUP ?? '').replaceAll('n3', id));
  member.signal('SIGTERM');
  expect(await exitOf(member)).toBe(0);
}

/** Follows the page from the backups to a cluster that serves. */
async function makeNewCluster(restore = RESTORE): Promise<void> {
  const storeOf = (id: string) => join(directory, 'new', id);
  await Promise.all(
    MEMBERS.map((id) => runShown(restore.replace('--id n1', `--id ${id}`).replace(NEW_STORE, storeOf(id)))),
  );
  for (const id of MEMBERS) cluster.start(id, storeOf(id));
  await cluster.ready();
}

const write = (prefix: string, count: number) => {
  const registers = createRegisters(cluster.connection, { timeoutMs: 60_000 });
  return Promise.all(Array.from({ length: count }, (_, at) => registers.write(`${prefix}.${at}`, at)));
};
/** Reads them without what this process remembers. */
const read = (prefix: string, count: number) => {
  const registers = createRegisters(cluster.connection, { timeoutMs: 60_000 });
  return Promise.all(Array.from({ length: count }, (_, at) => registers.read(`${prefix}.${at}`)));
};
const refusal = (why: string) => ({ code: 2, stderr: expect.stringMatching(new RegExp(`${why}.*--accept-loss`, 's')) });
const numbers = (count: number) => Array.from({ length: count }, (_, at) => at);

test('two of three disks are gone for good: the page makes a new cluster out of the third', async () => {
  for (const id of MEMBERS) await cluster.kill(id);
  for (const id of ['n1', 'n2']) await rm(cluster.dataDir(id), { recursive: true });

  const rewrite = REWRITE.replace(' --backups ./*.backup', '').replace('/mnt/n3', cluster.dataDir('n3')).trim();
  await expect(runShown(rewrite)).rejects.toMatchObject(refusal('n1, n2 are lost'));
  expect(existsSync(join(directory, 'new'))).toBe(false);
  expect(await runShown(`${rewrite} --accept-loss`)).toMatch(/with 500 registers.*n1, n2 are lost/s);
  for (const id of MEMBERS) cluster.start(id, join(directory, 'new', id));
  await cluster.ready();
  expect(await read('old', 500)).toEqual(numbers(500));
  const old = cluster.start('n3', cluster.dataDir('n3'));
  expect(await exitOf(old)).toBe(4);
});

test('the page makes a new cluster out of the backup of one member', async () => {
  for (const id of MEMBERS) await cluster.kill(id);
  await backUpAlone('n3', cluster.dataDir('n3'));
  await expect(runShown(RESTORE.replace(NEW_STORE, 'new'))).rejects.toMatchObject(refusal('no majority'));
  expect(existsSync(join(directory, 'new'))).toBe(false);
  await makeNewCluster(`${RESTORE} --accept-loss`);
  expect(await read('old', 500)).toEqual(numbers(500));
  expect(new Set((await write('old', 500)).map(({ outcome }) => outcome))).toEqual(new Set(['lost']));
});

test('members that all come from snapshots of different moments do not serve, and the page makes a new cluster out of them', async () => {
  const snapshotOf = (id: string) => join(directory, 'snapshots', id);
  for (const id of MEMBERS) {
    await cluster.kill(id);
    await cp(cluster.dataDir(id), snapshotOf(id), { recursive: true });
    cluster.start(id);
    await cluster.ready();
    await write(`after-${id}`, 20);
  }
  for (const id of MEMBERS) await cluster.kill(id);

  const [first, second, newest] = MEMBERS.map((id) => cluster.start(id, snapshotOf(id)));
  for (const old of [first, second]) {
    expect(await exitOf(old as never)).toBe(4);
    expect(old?.log()).toMatch(/old copy/);
  }
  newest?.signal('SIGTERM');
  expect(await exitOf(newest as never)).toBe(0);

  for (const id of MEMBERS) await backUpAlone(id, snapshotOf(id));
  // On a busy machine, these backups can be over a minute apart.
  await makeNewCluster(`${RESTORE} --accept-loss`);
  // All that was written before the second of the three snapshots.
  expect(await read('old', 500)).toEqual(numbers(500));
  expect(await read('after-n1', 20)).toEqual(numbers(20));
});
