import { sleep } from '../../faults/simulation/service/clients/sleep.ts';
import { bringFaults, lose } from '../../faults/simulation/service/faults.ts';
import type { Caller } from './caller.ts';
import type { Contest, Scene } from './contest.ts';

type Fault = (contest: Contest, caller: Caller, durationMs: number) => unknown;

const FAULTY_MS = 20_000;
const LEASES_MS = [500, 1_000, 2_000];
const KEEP_MS = 3_000;
const WORK_MS_MAX = 8_000;
/** Covers a reconnection, the work that has begun, and the leases of the dead. */
const SERVED_WITHIN_MS = 30_000;

const FAULTS: Readonly<Record<string, Fault>> = {
  'killed caller': (_, caller) => caller.kill(),
  'all callers killed': ({ running }) => running.map((caller) => caller.kill()),
  'paused caller': (_, caller, durationMs) => caller.pause(durationMs),
  'aborted calls': (_, caller) => caller.abort(),
  'caller cut off': ({ world }, { name }, durationMs) =>
    lose(world, durationMs, (from, to) => from === name || to === name),
  'caller whose writes are lost': ({ world }, { name }, durationMs) =>
    lose(world, durationMs, (from, _, subject = '') => from === name && subject.includes('.write.')),
  'caller that loses answers': ({ world }, { name }, durationMs) =>
    lose(world, durationMs, (_, to) => to === name && world.dice.chance(0.7)),
  'slow link of a caller': ({ world }, { process }, durationMs) =>
    world.nats.sockets.find((socket) => socket.process === process)?.stall(durationMs),
};

/** Brings faults to callers and members at once, with clocks as far apart as the manual allows. Then all must be served. */
export const underRandomFaults: Scene = async (contest) => {
  const { world } = contest;
  const { dice } = world;
  contest.keep = dice.chance(0.6) ? `${KEEP_MS / 1_000}s` : undefined;
  const waitsMs = dice.chance(0.5) ? [Infinity] : [Infinity, Infinity, 0, 300, 3_000];
  const apartMs = waitsMs.length > 1 ? 980 : contest.keep === undefined ? 3_600_000 : KEEP_MS - 20;
  const size = 2 + dice.below(4);
  let isFaulty = true;
  const keepCalling = async (caller: Caller) => {
    for (; ; await sleep(dice.wait(200))) {
      const workMs = isFaulty && dice.chance(0.1) ? dice.between(0, WORK_MS_MAX) : dice.pick([0, 20, 300]);
      await caller.call({ workMs, waitMs: isFaulty ? dice.pick(waitsMs) : Infinity });
    }
  };
  const fillUp = () => {
    while (contest.running.length < size) {
      const [rate, aheadMs] = [dice.pick([0.9951, 1, 1.0049]), dice.pick([-0.5, 0, 0.5]) * apartMs];
      const caller = contest.start({ leaseMs: dice.pick(LEASES_MS), rate, aheadMs });
      for (let loops = 1 + dice.below(2); loops > 0; loops -= 1) void keepCalling(caller);
    }
  };
  const kinds = dice.shuffle(Object.entries(FAULTS)).slice(0, 2 + dice.below(5));
  const struck: unknown[] = dice.chance(0.6) ? [bringFaults(world, FAULTY_MS)] : [];
  const meanMs = dice.pick([500, 1_500, 3_000]);
  for (const endMs = contest.nowMs + FAULTY_MS; contest.nowMs < endMs; await sleep(dice.wait(meanMs))) {
    fillUp();
    const [name, fault] = dice.pick(kinds);
    const holder = dice.chance(0.5) ? contest.running.find(({ isWorking }) => isWorking) : undefined;
    const caller = holder ?? dice.pick(contest.running);
    const durationMs = 100 * 100 ** dice.next();
    world.note(`FAULT ${name} (${caller.name}, ${Math.round(durationMs)} ms)`);
    struck.push(fault(contest, caller, durationMs));
  }
  await Promise.all(struck);
  await world.heal();
  isFaulty = false;
  fillUp();
  await Promise.all(contest.running.map((caller) => contest.expectServed(caller, SERVED_WITHIN_MS)));
};
