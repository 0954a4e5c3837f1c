import { setTimeout as sleep } from 'node:timers/promises';
import { offer } from '../arrivals.ts';
import type { SystemId } from '../harness/gather.ts';
import { median } from '../harness/median.ts';
import { freshPrefix } from '../harness/prepare.ts';
import type { Contender } from '../harness/systems/contender.ts';
import { leaderOf, type Run, startWarm } from '../release/parts/run.ts';
import { throughLibrary } from '../service/contenders.ts';
import { connectWriter, VALUE } from '../service/load/libraries.ts';
import type { Store } from '../service/load/store.ts';
import type { Disks, Sample } from './rows.ts';
import { slowSyncs } from './slow-syncs.ts';

const WRITES_PER_SECOND = 20;
/** The default timeout of the libraries of stele and JetStream. */
const PATIENCE_MS = 5_000;
/** The time for which the measured load runs before the fault. */
const CALM_MS = 2_000;
/** The time that a system gets to move its writes away from a slow leader. */
const ADAPT_MS = 10_000;

interface Write {
  /** Since the first write. */
  readonly begunMs: number;
  readonly tookMs: number;
  readonly hasWon: boolean;
}

/** Measures rounds that follow each other under one fault. The systems mostly wait, so all of them run at once. */
export async function measureDisks(run: Run, systems: readonly SystemId[], disks: Disks): Promise<Sample[]> {
  const prepared = [];
  for (const contender of await startWarm(run, systems)) prepared.push(await prepare(run, contender, disks));
  const { rounds, seconds } = run.extent;
  const startOf = (round: number) => (disks.mayAdapt ? ADAPT_MS : 0) + round * seconds * 1_000;
  const measured = prepared.map(async ({ system, store, strike }) => {
    await writeFor(run, store, CALM_MS);
    await strike();
    const { callers } = disks;
    const [startedMs, durationMs] = [performance.now(), startOf(rounds)];
    const writes = await (callers === undefined
      ? writeFor(run, store, durationMs)
      : writeInTurn(run, store, durationMs, callers));
    const whole = {
      wonPercent: (100 * latenciesOf(writes).length) / writes.length,
      ...(callers && {
        perSecond: (1_000 * writes.filter(({ hasWon }) => hasWon).length) / (performance.now() - startedMs),
      }),
    };
    const byRound = Array.from({ length: rounds }, (_, round) => {
      const latenciesMs = latenciesOf(
        writes.filter(({ begunMs }) => begunMs >= startOf(round) && begunMs < startOf(round + 1)),
      );
      return { p50Ms: latenciesMs.length === 0 ? undefined : median(latenciesMs) };
    });
    return [whole, ...byRound].map((figures) => ({ system, figures }));
  });
  return (await Promise.all(measured)).flat();
}

/** Connects to the servers that will stay up. `strike` causes the fault. */
async function prepare(run: Run, contender: Contender, { syncsMs }: Disks) {
  const { id: system, replicas = [] } = contender;
  const leader = await leaderOf(run, contender);
  const faultAt = (place: number) => syncsMs[(place - leader.place + replicas.length) % replicas.length];
  const { load } = throughLibrary(contender, run, 1);
  const store = await connectWriter({ ...load, servers: load.servers.filter((_, place) => faultAt(place) !== 'dead') });
  run.site.undo.add(() => store.close());
  const strike = async () => {
    if ((await leaderOf(run, contender)).place !== leader.place) throw new Error(`${system} changed its leader early.`);
    for (const [place, { server }] of replicas.entries()) {
      const fault = faultAt(place);
      if (fault === 'dead') await server().kill();
      else if (fault) await slowSyncs(run.site, server(), fault);
    }
  };
  return { system, store, strike };
}

async function writeFor({ site }: Run, store: Store, durationMs: number): Promise<Write[]> {
  const [prefix, startedMs] = [freshPrefix(), performance.now()];
  const writes: Write[] = [];
  await offer({ perSecond: WRITES_PER_SECOND, warmupMs: 0, durationMs }, async (n) => {
    site.signal.throwIfAborted();
    const won = store.create(`${prefix}.${n}`, VALUE).then(() => true);
    writes.push(await timed(Promise.race([won, sleep(PATIENCE_MS, false)]), startedMs));
  });
  return writes;
}

/** Lets each caller write again as soon as it has its answer. */
async function writeInTurn({ site }: Run, store: Store, durationMs: number, callers: number): Promise<Write[]> {
  const [prefix, startedMs] = [freshPrefix(), performance.now()];
  const writes: Write[] = [];
  const call = async (_: unknown, caller: number) => {
    for (let n = 0; performance.now() < startedMs + durationMs; n += 1) {
      site.signal.throwIfAborted();
      const won = store.create(`${prefix}.${caller}.${n}`, VALUE).then(() => true);
      writes.push(await timed(won, startedMs));
    }
  };
  await Promise.all(Array.from({ length: callers }, call));
  return writes;
}

async function timed(won: Promise<boolean>, startedMs: number): Promise<Write> {
  const sentMs = performance.now();
  const hasWon = await won.catch(() => false);
  return { begunMs: sentMs - startedMs, tookMs: performance.now() - sentMs, hasWon };
}

/** Returns the latencies of the writes that won in time. */
function latenciesOf(writes: readonly Write[]): number[] {
  return writes.flatMap(({ hasWon, tookMs }) => (hasWon && tookMs <= PATIENCE_MS ? tookMs : []));
}
