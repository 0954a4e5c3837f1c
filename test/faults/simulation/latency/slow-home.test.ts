import { afterEach, describe, expect, test, vi } from 'vitest';
import { quantile } from '../../../../bench/arrivals.ts';
import { HomeWatch } from '../../../../src/node/cluster/leadership/home-watch.ts';
import { Leadership } from '../../../../src/node/cluster/leadership/leadership.ts';
import { SlowHome } from '../../../../src/node/cluster/leadership/slow-home.ts';
import { Member } from '../../../../src/node/member.ts';
import { Readiness } from '../../../../src/node/readiness.ts';
import { Requests } from '../../../../src/node/roles/requests.ts';
import { longTest, sample } from '../../../support/long.ts';
import { sleep } from '../service/clients/sleep.ts';
import type { ServiceWorld } from '../service/service-world.ts';
import { type Cluster, type Load, withCaller } from './caller.ts';
import { delayed, type Fault, pausing } from './member-faults.ts';

/* All times are simulated. */

afterEach(() => void vi.restoreAllMocks());

const WRITES: Load = { kind: 'write', perSecond: 20 };

const THROTTLED = pausing(80, 20);
const BLOCKED = pausing(700, 1_300);
const FAR = delayed(300);
const FAULTS = [
  { what: 'its event loop is blocked', fault: BLOCKED },
  { what: 'its CPU is throttled', fault: THROTTLED },
  { what: 'its link is slow', fault: FAR },
];

const linesOf = ({ log }: ServiceWorld, words: string) => log.filter((line) => line.includes(words));
const stepsAside = (world: ServiceWorld) => linesOf(world, 'leaves the requests to the others').length;

describe('a slow home', () => {
  /** Returns the goals that are missed. */
  const misses = (fault: Fault, cluster: Cluster = {}, load = WRITES) =>
    withCaller(
      1,
      async (world, call) => {
        const [home] = world.members;
        const healthyMs = quantile((await call(load, 3_000)).timesMs, 0.5);
        const end = fault(world, 'n1');
        const early = await call(load, 4_000);
        const returns = () => linesOf(world, 'n1 {"type":"charge","takesWrites":true').length;
        const returnsBefore = returns();
        const late = await call(load, 20_000);
        const [{ homeLag, notReady } = { notReady: ['down'] }, hasStayedAside] = [
          home?.status,
          returns() === returnsBefore,
        ];
        end();
        const after = await call(load, 12_000);
        const goals = {
          'p90 from the fifth second': quantile(late.timesMs, 0.9) < 3 * healthyMs,
          'no call fails': [early, late, after].every(({ timesMs }) => quantile(timesMs, 1) < 5_000),
          'it stays aside': stepsAside(world) === 1 && hasStayedAside,
          'its status says why': homeLag !== undefined && homeLag.tookMs > 4 * homeLag.othersMs && !notReady,
          'it comes back': world.leadership === home && home?.status?.homeLag === undefined,
        };
        return Object.entries(goals).flatMap(([goal, isMet]) => (isMet ? [] : goal));
      },
      cluster,
    );

  const CASES = FAULTS.flatMap((one) => [
    { ...one, members: 3, load: WRITES },
    { ...one, members: 5, load: WRITES },
    { ...one, members: 3, load: { ...WRITES, kind: 'read' } as const },
  ]);

  test.each(sample(CASES, 2))(
    'is not felt if $what ($members members, $load.kind)',
    async ({ fault, members, load }) => {
      expect(await misses(fault, { members }, load)).toEqual([]);
    },
  );

  const { canServe } = Object.getOwnPropertyDescriptors(Readiness.prototype);
  const CONTROLS = [
    {
      mistake: 'a home that ignores the verdict',
      plant: () => vi.spyOn(SlowHome.prototype, 'onProbe').mockReturnValue(),
      goal: 'p90 from the fifth second',
    },
    {
      mistake: 'a home that takes its own pause for the end of its acting leader',
      plant: () => {
        const isLagging = vi.spyOn(Readiness.prototype, 'isLagging', 'get').mockReturnValue(false);
        vi.spyOn(Readiness.prototype, 'canServe', 'get').mockImplementation(function (this: Readiness) {
          isLagging.mockReset();
          const can = canServe.get?.call(this) === true;
          isLagging.mockReturnValue(false);
          return can;
        });
      },
      goal: 'it stays aside',
    },
  ];

  test.each(sample(CONTROLS, 1))('the checker finds $mistake', async ({ plant, goal }) => {
    plant();
    expect(await misses(BLOCKED)).toContain(goal);
  });

  test.each(sample(FAULTS, 1))('loses no published write on its way out and back if $what', ({ fault }) =>
    withCaller(1, async (world) => {
      const connection = await world.nats.connect();
      const names = Array.from({ length: 2_500 }, (_, at) => `published.${at}`);
      setTimeout(fault(world, 'n1'), 8_000);
      for (const name of names) {
        connection.publish(`register.write.${name}`, '1');
        await sleep(10);
      }
      await sleep(1_000);
      expect([stepsAside(world), world.leadership?.name]).toEqual([1, 'n1']);
      expect(names.filter((name) => world.members.filter((one) => one.hasAccepted(name)).length < 2)).toEqual([]);
    }),
  );

  test('that keeps becoming slow again steps aside less and less often', () =>
    withCaller(1, async (world) => {
      for (let times = 0; times < 10; times += 1) {
        const end = FAR(world, 'n1');
        await sleep(6_000);
        end();
        await sleep(14_000);
      }
      const waits = linesOf(world, 'leaves the requests').map((line) => /quick for (\d+) s/.exec(line)?.[1]);
      expect(waits).toEqual(['5', '10', '20']);
    }));

  test('steps aside for short pauses that keep coming', () =>
    withCaller(1, async (world, call) => {
      pausing(330, 1_670)(world, 'n1');
      await call(WRITES, 10_000);
      expect(stepsAside(world)).toBe(1);
    }));

  test('takes requests again at once if the others are gone', () =>
    withCaller(1, async (world, call) => {
      THROTTLED(world, 'n1');
      await call(WRITES, 5_000);
      for (const member of world.members.slice(1)) member.kill();
      await sleep(2 * world.settings.chargeSilentMs);
      expect([stepsAside(world), world.leadership?.name]).toEqual([1, 'n1']);
    }));

  test('takes the writes while no other member can', () =>
    withCaller(1, async (world, call) => {
      THROTTLED(world, 'n1');
      await call(WRITES, 5_000);
      for (const down of [1, 2]) {
        world.members[down]?.kill();
        expect(quantile((await call(WRITES, 10_000)).timesMs, 1)).toBeLessThan(5_000);
        world.members[down]?.start();
        await sleep(3_000);
      }
    }));
});

describe('the writes stay at the home', () => {
  interface Case extends Cluster {
    readonly what: string;
    readonly strike?: (world: ServiceWorld) => unknown;
    readonly load?: Partial<Load>;
    /** A mistake that would move them. */
    readonly plant?: () => unknown;
  }

  const onAll = (fault: Fault) => (world: ServiceWorld) => world.members.map(({ name }) => fault(world, name));
  const onHome = (fault: Fault) => (world: ServiceWorld) => fault(world, 'n1');
  const { note } = HomeWatch.prototype;
  const noting = (change: (member: string, tookMs: number) => number[]) => () =>
    vi.spyOn(HomeWatch.prototype, 'note').mockImplementation(function (this: HomeWatch, sender, tookMs) {
      for (const ms of change(sender.member, tookMs)) note.call(this, sender, ms);
    });
  const quickOthers = noting((member, tookMs) => [member === 'n1' ? tookMs : 1]);
  const idleHome = () => vi.spyOn(Requests.prototype, 'taken', 'get').mockReturnValue({ operations: 0, bytes: 0 });

  const CASES: readonly Case[] = [
    { what: 'all members are slow', strike: onAll(FAR), plant: quickOthers },
    {
      what: 'it has always been far',
      prepare: onHome(delayed(100)),
      plant: noting((_, tookMs) => (performance.now() < 3_000 ? [1, tookMs] : [tookMs])),
    },
    { what: 'it is busy', strike: onHome(THROTTLED), load: { perSecond: 1_300 }, plant: idleHome },
    {
      what: 'it is busy with large values',
      strike: onHome(THROTTLED),
      load: { perSecond: 60, valueFor: () => 'v'.repeat(60_000) },
      plant: idleHome,
    },
    { what: 'all members are throttled', strike: onAll(THROTTLED), plant: quickOthers },
    { what: 'its acting leader is slow', strike: (world) => FAR(world, 'n2'), plant: quickOthers },
    { what: 'its acting leader has a blocked event loop', strike: (world) => BLOCKED(world, 'n2') },
    {
      what: 'its acting leader has a slow disk',
      strike: async (world) => {
        world.members[1]?.slowDown(300);
        await sleep(5_000);
        THROTTLED(world, 'n1');
      },
    },
    {
      what: 'the disk of its acting leader becomes very slow at the same time',
      strike: (world) => [world.members[1]?.slowDown(2_400), THROTTLED(world, 'n1')],
    },
    {
      what: 'only two of five are quick',
      members: 5,
      strike: (world) => ['n1', 'n4', 'n5'].map((member) => FAR(world, member)),
      plant: quickOthers,
    },
    {
      what: 'the acting leader of five is slow too',
      members: 5,
      strike: (world) => ['n1', 'n2'].map((member) => FAR(world, member)),
    },
    {
      what: 'it pauses twice, too briefly for an acting leader',
      strike: (world) => setTimeout(pausing(330, 1_670)(world, 'n1'), 3_000),
    },
    { what: 'it pauses now and then', strike: onHome(pausing(350, 5_000)) },
    { what: 'it pauses once, for long', strike: onHome(pausing(5_000, 60_000)) },
    { what: 'it pauses for a second, but seldom', strike: onHome(pausing(1_000, 12_000)) },
    { what: 'its acting leader keeps freezing', strike: (world) => pausing(2_500, 1_500)(world, 'n2') },
    {
      what: 'the members are in regions',
      hasRegions: true,
      strike: onHome(delayed(900)),
      plant: () => vi.spyOn(Member.prototype, 'isSpread', 'get').mockReturnValue(false),
    },
    {
      what: 'homeAwayMs is 0',
      prepare: ({ members }) => members.map((member) => member.start({ homeAwayMs: 0 })),
      strike: onHome(THROTTLED),
    },
  ];

  const movesIn = ({ strike, load, ...cluster }: Case) =>
    withCaller(
      1,
      async (world, call) => {
        strike?.(world);
        await call({ ...WRITES, ...load }, load === undefined ? 30_000 : 6_000);
        return stepsAside(world);
      },
      cluster,
    );

  test.each(sample(CASES, 2))('if $what', async (one) => {
    expect(await movesIn(one)).toBe(0);
  });

  const planted = CASES.filter(({ plant }) => plant !== undefined);
  test.each(sample(planted, 1))('the checker finds writes that move although $what', async (one) => {
    one.plant?.();
    expect(await movesIn(one)).toBeGreaterThan(0);
  });

  longTest('and a healthy cluster sends no further probes', () =>
    withCaller(1, async (_, call) => {
      const comparing = vi.spyOn(Leadership.prototype, 'isNextInLine', 'get');
      await call(WRITES, 10_000);
      expect(comparing).not.toHaveBeenCalled();
    }),
  );
});
