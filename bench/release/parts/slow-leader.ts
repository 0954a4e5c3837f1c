import { pauseAgainAndAgain } from '../../../test/support/pauses.ts';
import { quantile } from '../../arrivals.ts';
import { aside } from '../../growth/clusters.ts';
import type { SystemId } from '../../harness/gather.ts';
import { layNetwork, type Network } from '../../network/network.ts';
import { type Figures, record, SYSTEMS } from '../results.ts';
import { callsBesideLeader, TIMEOUT_MS } from './beside-leader.ts';
import { type Run, withBefore } from './run.ts';

export const SLOW_LEADER = { perSecond: 20, earlySeconds: 4, lateSeconds: 8 };

interface Fault {
  readonly title: string;
  /** Returns a function that ends the fault. */
  readonly strike: (leader: { readonly pid: number; readonly place: number }, network: Network) => () => unknown;
}

export const LEADER_FAULTS: Record<string, Fault> = {
  cpu: { title: 'runs for 20 ms of each 100', strike: ({ pid }) => pauseAgainAndAgain(pid, 80, 20) },
  loop: { title: 'stops for 700 ms of each 2,000', strike: ({ pid }) => pauseAgainAndAgain(pid, 700, 1_300) },
  link: {
    title: 'gets a round trip of 300 ms',
    strike: ({ place }, network) => {
      network.delay(place, 150);
      return () => network.delay(place, 0);
    },
  },
};

/** Slows down the process that leads the writes, in a new cluster for each round and fault. */
export async function measureSlowLeader(run: Run): Promise<Figures> {
  const network = await layNetwork(run.site);
  const figures: Figures = {};
  const measure = async (own: Run, system: SystemId, { strike }: Fault) => {
    const { calm, begin, ...leader } = await callsBesideLeader(
      { ...own, site: { ...own.site, ...network } },
      system,
      SLOW_LEADER.perSecond,
    );
    own.site.undo.add(strike(leader, network));
    const periods = [await begin(SLOW_LEADER.earlySeconds), await begin(SLOW_LEADER.lateSeconds)] as const;
    const all = await Promise.all(periods.flatMap(({ write, read }) => [write, read]));
    const failed = all.flat().filter((ms) => ms >= TIMEOUT_MS).length;
    return { calmMs: quantile(calm, 0.5), p90Ms: quantile(await periods[1].write, 0.9), failed };
  };
  for (let round = 0; round < run.extent.rounds; round += 1) {
    for (const [name, fault] of Object.entries(LEADER_FAULTS)) {
      for (const system of withBefore(run, SYSTEMS)) {
        const { calmMs, p90Ms, failed } = await aside(run, (own) => measure(own, system, fault));
        record(figures, 'leader.calmMs', system, [calmMs]);
        record(figures, `leader.${name}.p90Ms`, system, [p90Ms]);
        record(figures, `leader.${name}.failed`, system, [failed]);
      }
    }
  }
  return figures;
}
