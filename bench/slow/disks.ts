import { setTimeout as sleep } from 'node:timers/promises';
import { offer } from '../arrivals.ts';
import type { SystemId } from '../harness/gather.ts';
import { median } from '../harness/median.ts';
import { freshPrefix } from '../harness/prepare.ts';
import type { Contender } from '../harness/systems/contender.ts';
import { leaderOf, type Run, startAll } from '../release/parts/run.ts';
import { throughLibrary } from '../service/contenders.ts';
import { connectWriter, VALUE } from '../service/load/libraries.ts';
import type { Store } from '../service/load/store.ts';
import type { Disks, Sample } from './rows.ts';
import { slowSyncs } from './slow-syncs.ts';

const WRITES_PER_SECOND = 20;
/** The default timeout of the libraries of stele and JetStream. */
const PATIENCE_MS = 5_000;
/** The time for which a new cluster takes writes before the fault. */
const CALM_MS = 2_000;
/** The time that a system gets to move its writes away from a slow leader. */
const ADAPT_MS = 10_000;

interface Write {
  /** Since the first write. */
  readonly begunMs: number;
  /** Undefined unless it won in time. */
  readonly wonAfterMs: number | undefined;
}

/** Measures the systems with these disks. They mostly wait, so all of them run at once. */
export async function measureDisks(run: Run, systems: readonly SystemId[], disks: Disks): Promise<Sample[]> {
  const prepared = [];
  for (const contender of await startAll(run, systems)) prepared.push(await prepare(run, contender, disks));
  const durationMs = (disks.mayAdapt ? ADAPT_MS : 0) + run.extent.seconds * 1_000;
  return Promise.all(
    prepared.map(async ({ system, store, strike }) => {
      await writeFor(run, store, CALM_MS);
      await strike();
      const writes = await writeFor(run, store, durationMs);
      const later = disks.mayAdapt ? writes.filter(({ begunMs }) => begunMs >= ADAPT_MS) : [];
      const wonPercent = (100 * latenciesOf(writes).length) / writes.length;
      return { system, figures: { wonPercent, p50Ms: p50Of(writes), laterP50Ms: p50Of(later) } };
    }),
  );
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

function latenciesOf(writes: readonly Write[]): number[] {
  return writes.flatMap(({ wonAfterMs }) => wonAfterMs ?? []);
}

function p50Of(writes: readonly Write[]): number | undefined {
  const latenciesMs = latenciesOf(writes);
  return latenciesMs.length === 0 ? undefined : median(latenciesMs);
}
