import { SteleError } from '../../../src/index.ts';
import { sleep, until } from '../../faults/simulation/service/clients/sleep.ts';
import { bringFaults, lose } from '../../faults/simulation/service/faults.ts';
import type { Candidate } from './candidate.ts';
import { SOMEBODY_LEADS } from './checker.ts';
import type { Election, Scene } from './election.ts';
import { outlastLeases, replaceAll } from './vacancies.ts';

type Fault = (election: Election, candidate: Candidate, durationMs: number) => unknown;

const FAULTY_MS = 20_000;
const LEASES_MS = [1_000, 2_000, 4_000];
const LONGEST_MS = Math.max(...LEASES_MS);
/** A handshake that a fault has interrupted takes five seconds, and so does a call. */
const RECONNECT_MS = 10_000;
/** The wait after a term that is retired. */
const UNKNOWN_LEASE_MS = 61_000;

/** Retires the epochs below the latest one, or up to a few more. */
const retire =
  (ahead: number): Fault =>
  async (election) => {
    const before = `epoch-${Math.max(1, (await election.latestEpoch()) + ahead)}`;
    await election.operate((registers) => registers.retire(election.electionName, { before }));
  };

const FAULTS: Readonly<Record<string, Fault>> = {
  'killed candidate': (_, candidate) => candidate.kill(),
  'paused candidate': (_, candidate, durationMs) => candidate.pause(durationMs),
  shutdown: (_, candidate) => candidate.shutDown(),
  'work that ends by itself': ({ world }, candidate) => candidate.endWork(world.dice.pick(['returns', 'throws'])),
  'candidate cut off from all': ({ world }, { name }, durationMs) =>
    lose(world, durationMs, (from, to) => from === name || to === name),
  'candidate cut off from the members': ({ world }, { name }, durationMs) =>
    lose(world, durationMs, (from, to) => from === name && to.startsWith('n')),
  'candidate cut off from the others': ({ world }, { name }, durationMs) =>
    lose(world, durationMs, (from, to) => from === name && to.startsWith('c')),
  'candidate whose writes are lost': ({ world }, { name }, durationMs) =>
    lose(world, durationMs, (from, _, subject = '') => from === name && subject.includes('.write.')),
  'candidate that loses answers': ({ world }, { name }, durationMs) =>
    lose(world, durationMs, (_, to) => to === name && world.dice.chance(0.7)),
  'slow link of a candidate': ({ world }, { process }, durationMs) =>
    world.nats.sockets.find((socket) => socket.process === process)?.stall(durationMs),
  'pings without responders': async (election, _, durationMs) => {
    election.pingCuts += 1;
    await sleep(durationMs);
    election.pingCuts -= 1;
  },
  'term of elect': (election) => election.electStranger(),
  'retiring of earlier epochs': retire(0),
  'retiring of the latest epoch': retire(1),
  'retiring of epochs to come': retire(3),
};

/** Brings faults to candidates and members at once. Afterwards a leader must settle in, and be replaced in time. */
export const underRandomFaults: Scene = async (election) => {
  const { world } = election;
  const { dice, timeline } = world;
  const size = 2 + dice.below(3);
  const leasesMs = dice.chance(0.5) ? LEASES_MS : [dice.pick(LEASES_MS)];
  const fillUp = () => {
    while (election.running.length < size)
      election.start({ leaseMs: dice.pick(leasesMs), rate: dice.pick([0.9951, 1, 1.0049]) });
  };
  const kinds = dice.shuffle(Object.entries(FAULTS)).slice(0, 2 + dice.below(5));
  const struck: Promise<unknown>[] = dice.chance(0.6) ? [bringFaults(world, FAULTY_MS)] : [];
  const meanMs = dice.pick([500, 1_500, 3_000]);
  for (const endMs = timeline.nowMs + FAULTY_MS; timeline.nowMs < endMs; await sleep(dice.wait(meanMs))) {
    fillUp();
    const [name, fault] = dice.pick(kinds);
    const candidate = (dice.chance(0.5) ? election.leader : undefined) ?? dice.pick(election.running);
    const durationMs = 100 * 80 ** dice.next();
    world.count(name);
    world.note(`FAULT ${name} (${candidate.name}, ${Math.round(durationMs)} ms)`);
    struck.push(Promise.resolve(fault(election, candidate, durationMs)).catch(ignoreSteleError));
  }
  await Promise.all(struck);
  await world.heal();
  world.note('HEALED');
  const retires = kinds.some(([name]) => name.startsWith('retiring'));
  await settleIn(election, fillUp, RECONNECT_MS + 4 * LONGEST_MS + (retires ? UNKNOWN_LEASE_MS : 0));
  await election.expectCalm(LONGEST_MS);
  await replaceLeader(election);
};

function ignoreSteleError(error: unknown): undefined {
  if (!SteleError.is(error)) throw error;
}

/** Requires that a term begins within a time, and outlasts what the faults have left behind. */
async function settleIn(election: Election, fillUp: () => void, withinMs: number): Promise<void> {
  const { timeline } = election.world;
  const healedMs = timeline.nowMs;
  const lastsMs = 2 * LONGEST_MS;
  const hasLasted = () => {
    fillUp();
    return timeline.nowMs - Math.max(healedMs, election.leader?.stint?.fromMs ?? Infinity) >= lastsMs;
  };
  if (!(await until(hasLasted, withinMs + lastsMs))) election.flag(SOMEBODY_LEADS, `Not within ${withinMs} ms.`);
}

/** Ends a term in one of five ways, and requires a successor in the time that the manual gives for it. */
async function replaceLeader(election: Election): Promise<void> {
  const { leader, world, electionName } = election;
  const epoch = leader?.stint?.epoch;
  // The times do not hold for a term that is retired, or whose beginning a fault has left unrecorded.
  const began = await election.operate((registers) =>
    registers.find(`${electionName}.epoch-${epoch}.began`).catch(ignoreSteleError),
  );
  if (leader === undefined || began === undefined) return;
  const { dice, wayMs } = world;
  const { leaseMs } = leader;
  const within = (withinMs: number, end: () => unknown) => () => {
    end();
    // The manual's times are for one machine.
    return election.expectLeader(withinMs + 40 * wayMs, epoch);
  };
  const [name, replace] = dice.pick<[string, () => Promise<void>]>([
    ['resigns', within(20, () => leader.endWork('returns'))],
    ['is killed', within(leaseMs + 1_000, () => leader.kill())],
    ['freezes', within(2 * leaseMs, () => leader.pause(Infinity))],
    ['leaves with its followers', () => replaceAll(election, dice.below(8) * wayMs, { leaseMs })],
    ['loses the majority', () => outlastLeases(election, dice.between(1.5, 4) * leaseMs)],
  ]);
  world.count(`at the end, the leader ${name}`);
  world.note(`${leader.name} ${name}`);
  await replace();
}
