import { setTimeout as sleep } from 'node:timers/promises';
import { quantile } from '../../arrivals.ts';
import { aside } from '../../growth/clusters.ts';
import type { SystemId } from '../../harness/gather.ts';
import { freshPrefix } from '../../harness/prepare.ts';
import { throughLibrary } from '../../service/contenders.ts';
import { connectWriter, VALUE } from '../../service/load/libraries.ts';
import { type Figures, record, SYSTEMS } from '../results.ts';
import { leaderOf, type Run, startAll, withBefore } from './run.ts';

export const FREEZE = { perSecond: 50, calmSeconds: 3, earlySeconds: 10, lateSeconds: 15 };
/** The default of stele's library. */
const TIMEOUT_MS = 5_000;

/** Freezes the process that leads the writes, in a new cluster for each round. Its connections stay open. */
export async function measureFreeze(run: Run): Promise<Figures> {
  const figures: Figures = {};
  for (let round = 0; round < run.extent.rounds; round += 1) {
    for (const system of withBefore(run, SYSTEMS)) {
      for (const [name, tookMs] of Object.entries(await aside(run, (own) => latenciesMs(own, system)))) {
        const sorted = tookMs.toSorted((a, b) => a - b);
        record(figures, `freeze.${name}.failed`, system, [tookMs.filter((ms) => ms >= TIMEOUT_MS).length]);
        record(figures, `freeze.${name}.p90Ms`, system, [quantile(sorted, 0.9)]);
      }
    }
  }
  return figures;
}

/** Returns the times of the calls that begin after the freeze, by their kind and period. */
async function latenciesMs(run: Run, system: SystemId): Promise<Record<string, number[]>> {
  const { signal, undo } = run.site;
  const [contender] = await startAll(run, [system]);
  const { place, server } = await leaderOf(run, contender);
  const { load } = throughLibrary(contender, run, 1);
  const store = await connectWriter({ ...load, servers: load.servers.filter((_, other) => other !== place) });
  undo.add(() => store.close());
  const beginCalls = async (seconds: number) => {
    const calls = { write: [] as Promise<number>[], read: [] as Promise<number>[] };
    const startMs = performance.now();
    for (let count = 1; count <= seconds * FREEZE.perSecond; count += 1) {
      calls.write.push(timed(store.create(`written.${freshPrefix()}`, VALUE)));
      calls.read.push(timed(store.read(`absent.${freshPrefix()}`)));
      await sleep(Math.max(0, startMs + (1_000 * count) / FREEZE.perSecond - performance.now()), undefined, { signal });
    }
    return calls;
  };
  const calm = await beginCalls(FREEZE.calmSeconds);
  const calmMs = await Promise.all([...calm.write, ...calm.read]);
  if (calmMs.includes(TIMEOUT_MS)) throw new Error(`A call to ${contender.label} failed before the freeze.`);
  process.kill(server.pid, 'SIGSTOP');
  const early = await beginCalls(FREEZE.earlySeconds);
  const late = await beginCalls(FREEZE.lateSeconds);
  return {
    'write.early': await Promise.all(early.write),
    'read.early': await Promise.all(early.read),
    'write.late': await Promise.all(late.write),
    'read.late': await Promise.all(late.read),
  };
}

/** Returns the time that a call takes; `TIMEOUT_MS` if it fails or takes longer. */
function timed(call: Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  const ended = call.then(
    () => Math.min(TIMEOUT_MS, performance.now() - startMs),
    () => TIMEOUT_MS,
  );
  return Promise.race([ended, sleep(TIMEOUT_MS, TIMEOUT_MS)]);
}
