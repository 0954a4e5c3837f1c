import { rm } from 'node:fs/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { createRegisters } from '../../src/client/index.ts';
import { initStore } from '../../src/store/init.ts';
import { run } from '../cli/support.ts';
import { type Cluster, exitOf, startCluster } from '../support/cluster.ts';

/** The registers that are there before anything changes. */
const OLD = 2_000;
const EXIT_STORE_REFUSED = 4;

let cluster: Cluster;
/** Writes one register after the other, until it is asked to stop. */
let writing: { readonly won: number[]; stop(): Promise<void> };

beforeAll(async () => {
  cluster = await startCluster();
  await cluster.ready();
  const registers = createRegisters(cluster.connection, { timeoutMs: 60_000 });
  await Promise.all(Array.from({ length: OLD }, (_, at) => registers.write(`old.${at}`, at)));
  writing = keepWriting();
});

afterAll(async () => {
  await writing?.stop();
  await cluster?.stop();
});

function keepWriting(): typeof writing {
  const registers = createRegisters(cluster.connection, { timeoutMs: 20_000 });
  const won: number[] = [];
  let isStopped = false;
  const ended = (async () => {
    for (let at = 0; !isStopped; at += 1) {
      expect(await registers.write(`new.${at}`, at)).toMatchObject({ outcome: 'won' });
      won.push(at);
    }
  })();
  // The test awaits it as it stops, and fails there.
  ended.catch(() => undefined);
  return {
    won,
    stop: () => {
      isStopped = true;
      return ended;
    },
  };
}

const stele = (...args: readonly string[]) => run(args, { env: { STELE_NATS: cluster.url } });

/** Changes the members, and returns who they are then. */
async function change(...args: readonly string[]): Promise<string[]> {
  const written = writing.won.length;
  const { code, stdout, stderr } = await stele('members', ...args, '--json');
  expect(code, stderr).toBe(0);
  await expect.poll(() => writing.won.length).toBeGreaterThan(written);
  return (JSON.parse(stdout) as { members: { member: string }[] }).members.map(({ member }) => member);
}

async function startLearner(id: string, dataDir: string): Promise<void> {
  expect(await stele('init', '--learner', '--id', id, '--data', dataDir)).toMatchObject({ code: 0 });
  cluster.start(id, dataDir);
}

/** Reads every register that was ever written, without what this process remembers. */
async function expectAll(): Promise<void> {
  const registers = createRegisters(cluster.connection, { timeoutMs: 60_000 });
  const written = [
    ...Array.from({ length: OLD }, (_, at) => [`old.${at}`, at] as const),
    ...writing.won.map((at) => [`new.${at}`, at] as const),
  ];
  const found = await Promise.all(written.map(async ([name]) => [name, await registers.read(name)]));
  expect(found).toEqual(written);
}

test('another member becomes the home, while a client writes', async () => {
  expect(await change('home', 'n2')).toEqual(['n2', 'n1', 'n3']);
});

test('a lost disk is replaced: a wiped store is refused and says how, and then any one member may be down', async () => {
  await cluster.kill('n3');
  await rm(cluster.dataDir('n3'), { recursive: true });
  await initStore({ dataDir: cluster.dataDir('n3'), member: 'n3', members: cluster.members });
  const wiped = cluster.start('n3');
  expect(await exitOf(wiped)).toBe(EXIT_STORE_REFUSED);
  expect(wiped.log()).toContain('stele init --learner');

  await rm(cluster.dataDir('n3'), { recursive: true });
  await startLearner('n3', cluster.dataDir('n3'));
  expect(await change('replace', 'n3')).toEqual(['n2', 'n1', 'n3']);
  for (const down of ['n1', 'n2', 'n3']) {
    await cluster.ready();
    await cluster.kill(down);
    await expectAll();
    cluster.start(down);
  }
  await cluster.ready();
});

test('a member moves to another directory, and the process on the old one ends by itself', async () => {
  const old = cluster.process('n3');
  await startLearner('n3', cluster.dataDir('n3-moved'));
  await change('replace', 'n3');
  expect(await exitOf(old)).toBe(EXIT_STORE_REFUSED);
  expect(old.log()).toContain('If n3 was moved or replaced, this directory is not needed any more');
});

test('three members become four and three again, and no write of the client was lost', async () => {
  await startLearner('n4', cluster.dataDir('n4'));
  expect(await change('add', 'n4')).toEqual(['n2', 'n1', 'n3', 'n4']);
  expect(await change('remove', 'n4')).toEqual(['n2', 'n1', 'n3']);
  const removed = cluster.process('n4');
  expect(await exitOf(removed)).toBe(EXIT_STORE_REFUSED);
  expect(removed.log()).toContain('n4 was removed from the cluster');
  await writing.stop();
  await expectAll();
});
