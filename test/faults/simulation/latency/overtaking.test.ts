import { afterEach, describe, expect, test, vi } from 'vitest';
import { quantile } from '../../../../bench/arrivals.ts';
import { Overtaking } from '../../../../src/client/requests/overtaking.ts';
import { RecentPeak } from '../../../../src/common/timing/recent-peak.ts';
import { Weight } from '../../../../src/node/cluster/weight.ts';
import { IS_LONG, longTest, sample } from '../../../support/long.ts';
import { until } from '../service/clients/sleep.ts';
import type { ServiceWorld } from '../service/service-world.ts';
import { type Load, withCaller } from './caller.ts';

/* All times are simulated. */

afterEach(() => void vi.restoreAllMocks());

const withoutOvertaking = () => {
  vi.spyOn(Overtaking.prototype, 'noteAnswer').mockReturnValue();
};

describe('beside a frozen home', () => {
  const WRITES = { kind: 'write', perSecond: 50 } as const;
  const LOADS = [WRITES, { kind: 'read', perSecond: 50 }, { kind: 'write', perSecond: 400 }] as const;

  /** Returns the figures that miss their goals. They count from the first moment of the fault. */
  const misses = (load: Load) =>
    withCaller(1, async ({ members, nats }, call) => {
      const healthy = await call(load, 3_000);
      members[0]?.freeze();
      const writesOfActingLeader = () =>
        nats.subscriptionsOf('n2').filter(({ subject }) => subject === 'register.write');
      const weighted = until(() => writesOfActingLeader().length > 1, 800);
      const [{ timesMs: early }, { timesMs: late }] = [await call(load, 10_000), await call(load, 10_000)];
      const figures = [
        ['early p90', quantile(early, 0.9), 200],
        ['early maximum', quantile(early, 1), 1_500],
        ['late p90', quantile(late, 0.9), 3 * quantile(healthy.timesMs, 0.9)],
        ['late p99', quantile(late, 0.99), 250],
        ['late maximum', quantile(late, 1), 5_000],
      ] as const;
      const missed = figures.flatMap(([name, valueMs, goalMs]) => (valueMs <= goalMs ? [] : name));
      return (await weighted) ? missed : [...missed, 'weight within 800 ms'];
    });

  test.each(sample(LOADS, 1))('$perSecond calls a second of $kind are hardly slower', async (load) => {
    expect(await misses(load)).toEqual([]);
  });

  test('calls with many first tokens are hardly slower once a repeat was answered', async () => {
    const missed = await misses({ ...WRITES, nameOf: (at) => `customer-${at}.a` });
    expect(missed.filter((figure) => figure !== 'early p90')).toEqual([]);
  });

  const CONTROLS = [
    { mistake: 'a library that waits for its timers', plant: withoutOvertaking },
    {
      mistake: 'an acting leader that takes weight only after some heartbeats',
      plant: () => vi.spyOn(Weight.prototype, 'suspect').mockReturnValue(),
    },
  ];

  test.each(sample(CONTROLS, 1))('the checker finds $mistake', async ({ plant }) => {
    plant();
    expect(await misses(WRITES)).not.toEqual([]);
  });
});

describe('requests that are overtaken honestly', () => {
  const delayed = (delayMs: number) => (world: ServiceWorld) => {
    world.nats.delaysOf = ({ subject, bytes }) => {
      const hasSlowName = subject.includes('far.slow') || Buffer.from(bytes).includes('far.slow');
      return hasSlowName && /^register\.(batch\.)?(write|read)\./.test(subject) ? [delayMs] : undefined;
    };
  };
  const everyOther =
    (every: number, near = 'near') =>
    (at: number) =>
      `${at % every === 0 ? 'far.slow' : near}.${at}`;
  const SLOW_NAMES = { what: 'slow names among quick ones', nameOf: everyOther(2, 'far.quick'), prepare: delayed(150) };
  const CASES: readonly ({ what: string; prepare?: (world: ServiceWorld) => unknown } & Partial<Load>)[] = [
    SLOW_NAMES,
    { what: 'a far group', nameOf: everyOther(2), prepare: delayed(150) },
    { what: 'reads of a far group', kind: 'read', nameOf: everyOther(2), prepare: delayed(150) },
    { what: 'a rare slow register', nameOf: everyOther(100, 'far.quick'), prepare: delayed(400) },
    { what: 'a healthy cluster', perSecond: 400 },
    {
      what: 'large values on a thin link',
      valueFor: (at) => 'v'.repeat(at % 10 === 0 ? 60_000 : 10),
      prepare: ({ nats }) =>
        ['n1', 'n2', 'n3'].map((member) => Object.assign(nats.linkOf(member), { bytesPerMs: 2_500 })),
    },
    { what: 'slow disks', perSecond: 400, prepare: ({ members }) => members.map((member) => member.slowDown(300)) },
  ];

  const callsIn = ({ prepare, ...load }: (typeof CASES)[number]) =>
    withCaller(1, (world, call) => {
      prepare?.(world);
      return call({ kind: 'write', perSecond: 50, ...load }, IS_LONG ? 30_000 : 15_000);
    });

  /** Returns the messages for each call, in relation to those of a library that repeats only after its timers. */
  async function messagesIn(one: (typeof CASES)[number]): Promise<number> {
    const { timesMs, messages } = await callsIn(one);
    expect(timesMs.at(-1)).toBeLessThan(5_000);
    withoutOvertaking();
    const plain = await callsIn(one);
    return messages / timesMs.length / (plain.messages / plain.timesMs.length);
  }

  test.each(sample(CASES, 1))('cost at most 2 % more messages: $what', async (one) => {
    expect(await messagesIn(one)).toBeLessThan(1.02);
  });

  test.each([
    { what: 'far away', delayMs: 300, messages: 1 },
    { what: 'stalled', delayMs: 60_000, messages: 5 },
  ])('a call to a group that is $what is repeated only after its timers', async ({ delayMs, messages }) => {
    let sent = 0;
    await withCaller(1, ({ nats }, call) => {
      nats.delaysOf = ({ subject }) => {
        if (!/^register\.(batch\.)?write\.far/.test(subject)) return undefined;
        sent += 1;
        return [delayMs];
      };
      return call({ kind: 'write', perSecond: 50, nameOf: (at) => (at === 20 ? 'far.1' : `near.${at}`) }, 7_000);
    });
    expect(sent).toBe(messages);
  });

  longTest('the checker finds a library that does not learn from them', async () => {
    const { note } = RecentPeak.prototype;
    const { noteAnswer } = Overtaking.prototype;
    vi.spyOn(Overtaking.prototype, 'noteAnswer').mockImplementation(function (this: Overtaking, ...given) {
      RecentPeak.prototype.note = () => undefined;
      noteAnswer.apply(this, given);
      RecentPeak.prototype.note = note;
    });
    expect(await messagesIn(SLOW_NAMES)).toBeGreaterThan(1.02);
  });
});
