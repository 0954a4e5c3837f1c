import { Dice } from '../../faults/simulation/dice.ts';
import { CLUSTER_FAULTS, TEST_FAULTS } from './faults.ts';
import { WORKLOADS, type Workload } from './workloads.ts';

/** A program that uses stele, and the fault that it meets. */
export interface Program {
  readonly workload: keyof typeof WORKLOADS;
  readonly on: 'a cluster' | 'test registers';
  /** More than `FEW_CALLS` are made at once, and others in turn. */
  readonly calls: number;
  readonly valueBytes: number;
  /** Whether its names have a common first token, so that calls can share a message. */
  readonly hasScope: boolean;
  /** Undefined for the default. */
  readonly timeoutMs: number | undefined;
  readonly fault: string;
  /** Undefined if it lasts until the first round has ended. */
  readonly faultMs: number | undefined;
  /** The fault begins before the first call, or once that many calls, items or jobs have got somewhere. */
  readonly faultAfter: number;
}

export const FEW_CALLS = 5;
const LARGE_BYTES = 50_000;

/** Consecutive seeds go through all pairs of a workload and a fault. Their dice draw the rest. */
const PAIRS = new Dice(1).shuffle(
  Object.entries<Workload>(WORKLOADS).flatMap((workload) => {
    const onCluster = Object.entries(CLUSTER_FAULTS).map((fault) => ['a cluster', workload, fault] as const);
    const inTests = Object.entries(TEST_FAULTS).map((fault) => ['test registers', workload, fault] as const);
    // A few calls on test registers take next to no time, and a loop has the most state that outlasts an outage.
    const often = [
      ...(workload[1].callsMax[0] > 1_000 ? [] : inTests),
      ...onCluster.filter(([, [name], [, { durationsMs }]]) => name.endsWith('Many') && durationsMs !== undefined),
    ];
    return [...onCluster, ...inTests, ...often, ...often, ...often];
  }),
);
type Pair = (typeof PAIRS)[number];

export function programOf(seed: number): Program {
  const dice = new Dice(seed).fork();
  const [on, [workload, { callsMax, needsScope }], [fault, { durationsMs }]] = PAIRS[seed % PAIRS.length] as Pair;
  const isLarge = dice.chance(0.5);
  const calls = dice.chance(0.3) ? FEW_CALLS : callsMax[isLarge ? 1 : 0];
  return {
    workload: workload as Program['workload'],
    on,
    calls,
    valueBytes: isLarge ? LARGE_BYTES : 20,
    hasScope: dice.chance(0.4) || needsScope === true,
    timeoutMs: dice.chance(0.4) ? undefined : dice.pick([600, 60_000, 60_000]),
    fault,
    faultMs: durationsMs && dice.pick(durationsMs),
    faultAfter: dice.chance(0.4) ? 0 : Math.ceil(calls / 5),
  };
}
