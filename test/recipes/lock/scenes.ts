import { sleep, until } from '../../faults/simulation/service/clients/sleep.ts';
import { lose } from '../../faults/simulation/service/faults.ts';
import { type Caller, LEASE_MS, type Traits } from './caller.ts';
import type { Contest, Scene } from './contest.ts';
import { HOLDER_STAYS, IN_ORDER, IS_RETIRED, IS_SERVED } from './properties.ts';

const HOUR_MS = 3_600_000;
/** The time that an owner has to answer a question. */
const ANSWER_MS = 1_000;

/** Tries the lock from a new process, which then ends. */
async function tryOnce(contest: Contest, traits: Traits = {}): Promise<string> {
  const caller = contest.start(traits);
  return await caller.call({ workMs: 0, waitMs: 0 }).finally(() => caller.kill());
}

async function expectRefused(contest: Contest, traits: Traits = {}): Promise<void> {
  const outcome = await tryOnce(contest, traits);
  if (outcome !== 'STELE_LOCK_HELD') contest.flag(HOLDER_STAYS, `A try ended with ${outcome}.`);
}

/** Ends the work of the holder, and requires that the waiters follow at once, in their order. */
async function expectHandovers(contest: Contest, holder: Caller, waiters: readonly Caller[]): Promise<void> {
  contest.expectHolder(holder);
  holder.endWork();
  const eachMs = 15 + 30 * contest.world.wayMs;
  await Promise.all(waiters.map((waiter, at) => contest.expectServed(waiter, (at + 1) * eachMs)));
  const order = contest.stints.slice(1).map(({ candidate }) => candidate);
  if (`${order}` !== `${waiters.map(({ name }) => name)}`) contest.flag(IN_ORDER, `${order}`);
}

/** Lets a holder and its waiters die at once. */
async function killAll(contest: Contest): Promise<void> {
  await contest.startHolder();
  await contest.startWaiters(5);
  for (const caller of contest.running) caller.kill();
}

const cutOff = ({ world }: Contest, { name }: Caller, durationMs: number) =>
  lose(world, durationMs, (from, to) => from === name || to === name);

export const SCENES = {
  'a holder releases after a long wait of others': async (contest) => {
    const holder = await contest.startHolder({ leaseMs: 60_000 });
    const waiters = await contest.startWaiters(4);
    await sleep(8_000);
    await expectHandovers(contest, holder, waiters);
  },

  'a waiter leaves the middle of the queue': async (contest) => {
    const holder = await contest.startHolder();
    const [leaver, ...waiters] = await contest.startWaiters(3);
    leaver?.abort();
    await sleep(500);
    await expectHandovers(contest, holder, waiters);
  },

  'fresh processes with wrong clocks try a held lock': async (contest) => {
    const holder = await contest.startHolder({ leaseMs: 15_000 });
    for (const aheadMs of [0, HOUR_MS, -HOUR_MS, HOUR_MS, HOUR_MS]) {
      await expectRefused(contest, { aheadMs });
      await sleep(1_700);
    }
    contest.expectHolder(holder);
  },

  'all callers die, and fresh processes only try': async (contest) => {
    await killAll(contest);
    const killedMs = contest.nowMs;
    await expectRefused(contest);
    await sleep(killedMs + 1.01 * LEASE_MS - contest.nowMs);
    const caller = contest.start();
    void caller.call({ workMs: 0, waitMs: 0 });
    await contest.expectServed(caller, ANSWER_MS + 100 + 100 * contest.world.wayMs);
  },

  'all callers die, and another waits': async (contest) => {
    await killAll(contest);
    const caller = contest.start();
    void caller.call({ workMs: 0 });
    await contest.expectServed(caller, 1.6 * LEASE_MS + 100 * contest.world.wayMs);
  },

  'a holder is cut off, and the clock of a new waiter is far ahead': async (contest) => {
    const holder = await contest.startHolder({ leaseMs: 6_000, rate: 0.9951 });
    const cut = cutOff(contest, holder, 8_000);
    const waiter = contest.start({ aheadMs: HOUR_MS, rate: 1.0049 });
    void waiter.call({ workMs: 3_000 });
    await contest.expectServed(waiter, 7_000);
    await cut;
    await sleep(3_000);
  },

  'the answer to a renewal is slow, and then the holder is cut off': async (contest) => {
    const holder = await contest.startHolder({ leaseMs: 6_000 });
    const [waiter = holder] = await contest.startWaiters(1);
    // The first renewal is due after two seconds.
    await sleep((contest.stints[0]?.fromMs ?? 0) + 1_500 - contest.nowMs);
    await lose(contest.world, 2_000, (_, to) => to === holder.name);
    void lose(contest.world, 10_000, (from, _, subject = '') => from === holder.name && !subject.endsWith('.1.1'));
    await contest.expectServed(waiter, 8_000);
  },

  'the majority is lost, for less than a lease and then for more': async (contest) => {
    const { world } = contest;
    const holder = await contest.startHolder({ leaseMs: 15_000 });
    const [waiter = holder] = await contest.startWaiters(1);
    const loseMajority = async (durationMs: number) => {
      for (const member of world.members.slice(1)) member.kill();
      await sleep(durationMs);
      await world.heal();
    };
    await loseMajority(5_000);
    await sleep(3_000);
    contest.expectHolder(holder);
    const served = contest.expectServed(waiter, 16_000 + 5_000);
    await loseMajority(16_000);
    await served;
  },

  'a lock is held and awaited for longer than its keep': async (contest) => {
    contest.keep = '3s';
    const holder = await contest.startHolder({ aheadMs: -400 });
    const waiters = await contest.startWaiters(3, { aheadMs: 400 });
    const [first] = await contest.names();
    for (const endMs = contest.nowMs + 14_000; contest.nowMs < endMs; await sleep(2_300)) await expectRefused(contest);
    if ((await contest.names()).includes(first ?? '')) contest.flag(IS_RETIRED, `${first} is left.`);
    // The middle of a period, in which no move is under way.
    await until(() => Math.abs((Date.now() % 6_000) - 4_000) < 100, 6_000);
    await expectHandovers(contest, holder, waiters);
  },

  'a lock rests for many periods between its calls': async (contest) => {
    contest.keep = '2s';
    const [warm, other] = [contest.start(), contest.start()];
    for (const [caller, restMs] of [
      [warm, 0],
      [warm, 4_000],
      [other, 9_000],
      [warm, 0],
    ] as const) {
      if ((await caller.call({ workMs: 0, waitMs: 0 })) !== 'done') contest.flag(IS_SERVED, caller.name);
      await sleep(restMs);
    }
  },

  'a slow caller competes with one that never rests': async (contest) => {
    const [fast, slow] = [contest.start(), contest.start()];
    const stepMs = 10 + 40 * contest.world.wayMs;
    void (async () => {
      for (;;) await fast.call({ workMs: 0 });
    })();
    void (async () => {
      for (; ; await sleep(1)) await slow.pause(stepMs);
    })();
    void slow.call({ workMs: 0 });
    await contest.expectServed(slow, 60 * stepMs);
  },
} satisfies Record<string, Scene>;
