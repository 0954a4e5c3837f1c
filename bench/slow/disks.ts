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
  /** Undefined unless it won in time. */
  readonly wonAfterMs: number | undefined;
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
    const writes = await writeFor(run, store, startOf(rounds));
    const between = (fromMs: number, toMs: number) =>
      figuresOf(writes.filter(({ begunMs }) => begunMs >= fromMs && begunMs < toMs));
    const early = disks.mayAdapt ? [{ earlyWonPercent: between(0, ADAPT_MS).wonPercent }] : [];
    const later = Array.from({ length: rounds }, (_, round) => between(startOf(round), startOf(round + 1)));
    return [...early, ...later].map((figures) => ({ system, figures }));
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
    const sentMs = performance.now();
    const won = store.create(`${prefix}.${n}`, VALUE).then(() => performance.now() - sentMs);
    const wonAfterMs = await Promise.race([won, sleep(PATIENCE_MS, undefined)]).catch(() => undefined);
    writes.push({ begunMs: sentMs - startedMs, wonAfterMs });
  });
  return writes;
}

function figuresOf(writes: readonly Write[]) {
  const latenciesMs = writes.flatMap(({ wonAfterMs }) => wonAfterMs ?? []);
  const wonPercent = (100 * latenciesMs.length) / writes.length;
  return { wonPercent, p50Ms: latenciesMs.length === 0 ? undefined : median(latenciesMs) };
}
