import { setTimeout as sleep } from 'node:timers/promises';
import { createRegisters } from '../../src/index.ts';
import type { Store } from '../../src/ports.ts';
import { UNTOUCHED } from '../../src/protocol/register.ts';
import { openStore } from '../../src/store/open.ts';
import { ageStore } from '../../test/store/aging.ts';
import { listOf } from '../../test/store/retiring.ts';
import { readBytes } from '../harness/cpu.ts';
import { median } from '../harness/median.ts';
import { until } from '../harness/site.ts';
import type { Member, Stele } from '../harness/systems/stele.ts';
import { type Setting, startCluster } from './clusters.ts';
import { ERASED_TIMEOUT_MS, isErased, uuid7 } from './retiring.ts';

/* What retiring costs in old clusters, and beside registers that stay. Their stores are filled while the members are down. */

const YOUNG_MOVES = 100;
const WRITES_PER_SECOND = 10;
const RUNS = 5;
const LIST_PAUSE_MS = 20;
const VALUE_BYTES = 1_000;
/** The size of a register with such a value in the journal, and the number of them in one save. */
const REGISTER_BYTES = 1_035;
const SAVE_REGISTERS = 4_096;

export interface AgeCosts {
  readonly moves: number;
  readonly slowestListMs: number;
  readonly retiredMs: number;
  /** From the start of a killed member until it serves. */
  readonly startMs: number;
}

export interface StayingCost {
  readonly stayingBytes: number;
  readonly seconds: number;
  /** The most that one member has read, from files and sockets. */
  readonly readBytes: number;
}

/** Measures a young cluster and an old one in turns, while a mark moves every second. */
export async function measureAge(setting: Setting, oldMoves: number, seconds: number): Promise<AgeCosts[]> {
  const clusters = new Map<Stele, number>();
  for (const moves of [YOUNG_MOVES, oldMoves]) {
    clusters.set(await startFilled(setting, `moves-${moves}`, (dataDir) => ageStore(dataDir, moves)), moves);
  }
  const all = [...clusters.keys()];
  const timesMs = new Map(
    all.map((cluster) => [cluster, { list: [0], retired: [] as number[], start: [] as number[] }]),
  );
  const inTurns = async (what: 'list' | 'retired' | 'start', work: (cluster: Stele) => Promise<unknown>) => {
    for (const cluster of all) {
      const startedMs = performance.now();
      await work(cluster);
      timesMs.get(cluster)?.[what].push(performance.now() - startedMs);
    }
  };
  await underKeep(setting, all, 2, async () => {
    for (const cluster of all) await listAll(cluster);
    for (const endMs = performance.now() + 1_000 * seconds; performance.now() < endMs; await sleep(LIST_PAUSE_MS)) {
      await inTurns('list', listAll);
    }
    for (let run = 0; run < RUNS; run += 1) await inTurns('retired', (cluster) => cluster.run('retired'));
    for (let run = 0; run < RUNS; run += 1) await inTurns('start', restartLast);
  });
  return Array.from(timesMs, ([cluster, { list, retired, start }]) => ({
    moves: clusters.get(cluster) ?? 0,
    slowestListMs: Math.max(...list),
    retiredMs: median(retired),
    startMs: median(start),
  }));
}

/** Counts the bytes that members read under `--keep 10s`, beside registers that stay. */
export async function measureStaying(
  setting: Setting,
  sizes: readonly number[],
  seconds: number,
): Promise<StayingCost[]> {
  const all: Stele[] = [];
  for (const bytes of sizes)
    all.push(await startFilled(setting, `staying-${bytes}`, (dataDir) => fill(dataDir, bytes)));
  const counts = () => all.map(({ members }) => members.map(({ server }) => readBytes(server().pid)));
  return await underKeep(setting, all, 10, async () => {
    const before = counts();
    await sleep(1_000 * seconds);
    return counts().map((after, at) => ({
      stayingBytes: sizes[at] ?? 0,
      seconds,
      readBytes: Math.max(...after.map((bytes, member) => bytes - (before[at]?.[member] ?? 0))),
    }));
  });
}

/** Starts a cluster whose stores all have the same additions, and know that of each other. */
async function startFilled(setting: Setting, name: string, add: (dataDir: string) => Promise<void>): Promise<Stele> {
  const cluster = await startCluster(setting, name, 3);
  const { members } = cluster;
  await createRegisters(cluster.connection).write('listed.1', 1);
  await Promise.all(members.map(({ server }) => server().kill()));
  await Promise.all(members.map(({ dataDir }) => add(dataDir)));
  const stores = await Promise.all(members.map(({ dataDir }) => openStore({ dataDir })));
  for (const store of stores) for (const other of stores) if (other !== store) noteFollowed(store, other);
  await Promise.all(stores.map((store) => store.close()));
  for (const member of members) member.start();
  await cluster.serving();
  return cluster;
}

function noteFollowed(store: Store, { identity: { member, storeId }, commits }: Store): void {
  store.noteFollowed(member, { storeId, commit: commits });
}

async function fill(dataDir: string, bytes: number): Promise<void> {
  const ballot = { round: 1, member: 'n1', incarnation: 1 };
  const proposal = { opId: 'op', value: Buffer.alloc(VALUE_BYTES, '1') };
  const after = { promised: ballot, accepted: { ballot, proposal }, decided: true };
  const store = await openStore({ dataDir });
  for (let first = 0, count = Math.ceil(bytes / REGISTER_BYTES); first < count; first += SAVE_REGISTERS) {
    const length = Math.min(SAVE_REGISTERS, count - first);
    await store.save(Array.from({ length }, (_, at) => ({ name: `stays.${first + at}`, before: UNTOUCHED, after })));
  }
  await listOf(store);
  await store.close();
}

/** Writes registers below a name with a keep, and runs `work` once the first ones are erased. */
async function underKeep<Result>(
  { site }: Setting,
  clusters: readonly Stele[],
  keepSeconds: number,
  work: () => Promise<Result>,
): Promise<Result> {
  for (const cluster of clusters) {
    await cluster.run('retire', 'pay', '--keep', `${keepSeconds}s`, '--yes');
    await until('erasing', site.signal, () => isErased(cluster), ERASED_TIMEOUT_MS);
  }
  const clients = clusters.map(({ connection }) => createRegisters(connection));
  // A write may fail while a member restarts.
  const write = () => Promise.allSettled(clients.map((client) => client.write(`pay.${uuid7()}`, 'x'.repeat(62))));
  const timer = setInterval(write, 1_000 / WRITES_PER_SECOND);
  try {
    await sleep(1_000 * (keepSeconds + 2));
    return await work();
  } finally {
    clearInterval(timer);
  }
}

async function listAll({ connection }: Stele): Promise<void> {
  for await (const _ of createRegisters(connection).list('listed.>', { timeoutMs: ERASED_TIMEOUT_MS }));
}

async function restartLast(cluster: Stele): Promise<void> {
  const { id, server, start } = cluster.members.at(-1) as Member;
  await server().kill();
  start();
  await cluster.serving([id]);
}
