import { quantile } from '../../arrivals.ts';
import { aside } from '../../growth/clusters.ts';
import type { SystemId } from '../../harness/gather.ts';
import { type Figures, record, SYSTEMS } from '../results.ts';
import { callsBesideLeader, TIMEOUT_MS } from './beside-leader.ts';
import { type Run, withBefore } from './run.ts';

export const FREEZE = { perSecond: 50, earlySeconds: 10, lateSeconds: 15 };

/** Freezes the process that leads the writes, in a new cluster for each round. Its connections stay open. */
export async function measureFreeze(run: Run): Promise<Figures> {
  const figures: Figures = {};
  for (let round = 0; round < run.extent.rounds; round += 1) {
    for (const system of withBefore(run, SYSTEMS)) {
      for (const [name, sorted] of Object.entries(await aside(run, (own) => latenciesMs(own, system)))) {
        record(figures, `freeze.${name}.failed`, system, [sorted.filter((ms) => ms >= TIMEOUT_MS).length]);
        for (const [figure, share] of Object.entries({ p90Ms: 0.9, p99Ms: 0.99, maxMs: 1 }))
          record(figures, `freeze.${name}.${figure}`, system, [quantile(sorted, share)]);
      }
    }
  }
  return figures;
}

/** Returns the sorted times of the calls, by their kind and period. */
async function latenciesMs(run: Run, system: SystemId): Promise<Record<string, number[]>> {
  const { pid, calm, begin } = await callsBesideLeader(run, system, FREEZE.perSecond);
  process.kill(pid, 'SIGSTOP');
  const early = await begin(FREEZE.earlySeconds);
  const late = await begin(FREEZE.lateSeconds);
  return {
    'write.calm': calm,
    'write.early': await early.write,
    'read.early': await early.read,
    'write.late': await late.write,
    'read.late': await late.read,
  };
}
