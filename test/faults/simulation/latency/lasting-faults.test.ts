import { expect, test } from 'vitest';
import { quantile } from '../../../../bench/arrivals.ts';
import { sample } from '../../../support/long.ts';
import { sleep } from '../service/clients/sleep.ts';
import { withCaller } from './caller.ts';
import { cutOff, type Fault, pausing } from './member-faults.ts';

/* All times are simulated. */

const SETTLING_MS = 10_000;
const P90_MS_MAX = 60;
const KINDS = ['write', 'read'] as const;

interface Case {
  readonly fault: Fault;
  readonly member: string;
  readonly members?: number;
  /** The writes in a second, and as many reads. */
  readonly perSecond: number;
  readonly measuredMs: number;
}

/** Expects that no call fails, and that calls are quick once the fault has lasted for a while. */
function expectQuickCalls({ fault, member, members = 3, perSecond, measuredMs }: Case): Promise<void> {
  return withCaller(
    2,
    async (world, call) => {
      const callFor = (durationMs: number) => Promise.all(KINDS.map((kind) => call({ kind, perSecond }, durationMs)));
      await callFor(500);
      fault(world, member);
      const periods = await Promise.all([callFor(SETTLING_MS), sleep(SETTLING_MS).then(() => callFor(measuredMs))]);
      for (const { timesMs } of periods.flat()) expect(quantile(timesMs, 1)).toBeLessThan(Number.POSITIVE_INFINITY);
      for (const { timesMs } of periods[1]) expect(quantile(timesMs, 0.9)).toBeLessThan(P90_MS_MAX);
    },
    { members },
  );
}

const FREEZES = [
  { frozenMs: 2_500, ofMs: 4_000, members: 3, perSecond: 10 },
  { frozenMs: 2_500, ofMs: 4_000, members: 3, perSecond: 200 },
  { frozenMs: 2_500, ofMs: 4_000, members: 5, perSecond: 20 },
  { frozenMs: 1_200, ofMs: 3_000, members: 3, perSecond: 20 },
  { frozenMs: 3_500, ofMs: 4_000, members: 3, perSecond: 20 },
  { frozenMs: 1_000, ofMs: 6_000, members: 3, perSecond: 20 },
  { frozenMs: 5_000, ofMs: 8_000, members: 3, perSecond: 20 },
];

test.each(sample(FREEZES, 1))(
  'a home that freezes for $frozenMs of every $ofMs ms is soon not felt ($members members, $perSecond a second)',
  ({ frozenMs, ofMs, ...rest }) =>
    expectQuickCalls({ ...rest, fault: pausing(frozenMs, ofMs - frozenMs), member: 'n1', measuredMs: 3 * ofMs }),
);

const CUTS = [
  { member: 'n3', members: 3, directions: ['from it', 'to it'] },
  { member: 'n3', members: 3, directions: ['from it'] },
  { member: 'n3', members: 3, directions: ['to it'] },
  { member: 'n2', members: 3, directions: ['from it', 'to it'] },
  { member: 'n2', members: 5, directions: ['from it', 'to it'] },
  { member: 'n1', members: 3, directions: ['from it', 'to it'] },
  { member: 'n1', members: 3, directions: ['from it'] },
  { member: 'n1', members: 3, directions: ['to it'] },
] as const;

test.each(sample(CUTS, 1))(
  '$member of $members is soon hardly felt if the messages of members are lost: $directions',
  ({ directions, ...rest }) =>
    expectQuickCalls({ ...rest, fault: cutOff(...directions), perSecond: 200, measuredMs: 6_000 }),
);
