import { sleep } from '../../faults/simulation/service/clients/sleep.ts';
import { type Candidate, DEFAULT_LEASE_MS, type Traits } from './candidate.ts';
import { LEADER_STAYS } from './checker.ts';
import type { Election, Scene } from './election.ts';
import { loseMajority, outlastLeases, RETRY_MS, replaceAll, untilRunFor } from './vacancies.ts';

/* Each scene aims at one point of the argument in `src/recipes/lead/lease.ts`, or at one rule of `follower.ts`. */

const DEFAULTS = {};
const SHORT = { leaseMs: 1_000 };
const LONG = { leaseMs: 6_000 };

async function startLeader(election: Election, traits: Traits): Promise<Candidate> {
  const leader = election.start(traits);
  await election.expectLeader(5_000);
  return leader;
}

function cutOff({ world }: Election, { name }: Candidate): void {
  world.nats.losses.add((from) => from === name);
}

/**
 * Lets a rival win epoch 2 by a false alarm. The leader is cut off at that moment, so it works for as long as its lease
 * allows. Resolves when the rival waits.
 */
async function depose(election: Election, leader: Candidate, traits: Traits): Promise<Candidate> {
  election.pingCuts += 1;
  const rival = election.start(traits);
  await new Promise<void>((resolve) => {
    election.onWrite = () => {
      cutOff(election, leader);
      election.onWrite = undefined;
      resolve();
    };
  });
  election.pingCuts -= 1;
  await sleep(400);
  return rival;
}

/** Makes a scene in which something happens to epoch 2, while the long lease of epoch 1 is still running. */
function whileWinnerWaits(act: (election: Election, winner: Candidate) => unknown, withinMs = 9_000): Scene {
  return async (election) => {
    await act(election, await depose(election, await startLeader(election, LONG), SHORT));
    election.start(SHORT);
    await election.expectLeader(withinMs, 1);
  };
}

const retireBefore = (election: Election, before: string) =>
  election.operate((registers) => registers.retire(election.electionName, { before }));

export const SCENES = {
  'a leader with a longer lease is cut off': whileWinnerWaits(() => undefined),
  'a winner dies while it waits': whileWinnerWaits((_, winner) => winner.kill()),
  'a winner resigns while it waits': whileWinnerWaits((_, winner) => winner.shutDown()),
  'elect begins a term while a winner waits': whileWinnerWaits((election) => election.electStranger()),
  'an epoch is retired while its lease runs': whileWinnerWaits((election, winner) => {
    winner.kill();
    return retireBefore(election, 'epoch-2');
  }, 63_000),

  'the next epoch is retired': async (election) => {
    await startLeader(election, SHORT);
    await retireBefore(election, 'epoch-5');
    election.start(SHORT);
    await election.expectLeader(63_000, 1);
  },

  'the answers to a leader are slow': async (election) => {
    const leader = await startLeader(election, { leaseMs: 3_000 });
    const { nats } = election.world;
    // NATS asks whether a message is lost only after it has asked for its delay, so the first answer names the inbox.
    let inbox = 'unknown';
    nats.losses.add((_, to, subject) => {
      if (to === leader.name && subject.startsWith('_INBOX')) inbox = subject.slice(0, subject.lastIndexOf('.'));
      return false;
    });
    nats.delaysOf = ({ subject }) => (subject.startsWith(inbox) ? [700] : undefined);
    await sleep(election.world.dice.between(1_000, 2_200));
    await depose(election, leader, SHORT);
    await election.expectLeader(5_000, 1);
  },

  'the clock of a leader is slow, and that of its successor fast': async (election) => {
    const leader = await startLeader(election, { leaseMs: 30_000, rate: 0.9951, stopMs: 1_499 });
    await sleep(election.world.dice.between(0, 500));
    await depose(election, leader, { ...SHORT, rate: 1.0049 });
    await election.expectLeader(32_000, 1);
  },

  'the answers to two candidates are lost': async (election) => {
    const { losses } = election.world.nats;
    const names = [election.start(DEFAULTS).name, election.start(DEFAULTS).name];
    let isLosing = false;
    losses.add((_, to) => isLosing && names.includes(to));
    let writes = 0;
    election.onWrite = () => {
      writes += 1;
      isLosing ||= writes === 2;
    };
    // The first try of the client takes five seconds.
    await sleep(6_000);
    losses.clear();
    await election.expectLeader(3_000);
    await sleep(2_000);
  },

  'a candidate can read but not write, and the leader dies': async (election) => {
    const { name } = election.start(SHORT);
    election.world.nats.losses.add((from, _, subject) => from === name && subject.includes('.write.'));
    await sleep(300);
    const leader = await startLeader(election, SHORT);
    election.start(SHORT);
    await sleep(1_000);
    leader.kill();
    await election.expectLeader(2_000 + 40 * election.world.wayMs, 1);
  },

  'the leader loses its connection with a ping, and is back after a second': async (election) => {
    const { nats } = election.world;
    const leader = await startLeader(election, DEFAULTS);
    election.start(DEFAULTS);
    await sleep(1_000);
    const socket = nats.sockets.find(({ process }) => process === leader.process) as (typeof nats.sockets)[number];
    await new Promise<void>((resolve) => {
      nats.losses.add((_, to, subject) => {
        const isPing = to === leader.name && subject.includes('.ping.');
        if (isPing) resolve();
        return isPing;
      });
    });
    nats.losses.clear();
    socket.stall(1_000);
    nats.drop(socket);
    await election.expectCalm(3_000);
  },

  'the work takes three leases to end after a shutdown': async (election) => {
    const leader = await startLeader(election, { ...SHORT, stopMs: 3_000 });
    election.start(SHORT);
    await sleep(500);
    leader.shutDown();
    await election.expectLeader(3_000 + 40 * election.world.wayMs, 1);
  },

  'the majority is lost for two leases': async (election) => {
    const { world } = election;
    await startLeader(election, { leaseMs: 3_000 });
    for (const member of world.members) member.kill();
    await sleep(6_000);
    await world.heal();
    // The leader records its end, so it need not wait for its own lease.
    await election.expectLeader(2_500, 1);
  },

  'the majority is lost for three leases, while a follower runs': async (election) => {
    await startLeader(election, LONG);
    election.start(LONG);
    await sleep(500);
    await outlastLeases(election, 3 * LONG.leaseMs);
  },

  'the majority is lost while a winner waits': async (election) => {
    (await startLeader(election, LONG)).kill();
    election.start(LONG);
    await untilRunFor(election, 2);
    await sleep(40 * election.world.wayMs);
    await loseMajority(election, LONG.leaseMs);
    await election.expectLeader(RETRY_MS + 40 * election.world.wayMs, 1);
  },

  'a follower leaves just after its leader': async (election) => {
    await startLeader(election, LONG);
    for (const ways of [0, 2, 4, 8]) {
      election.start(LONG);
      await sleep(100 + 40 * election.world.wayMs);
      await replaceAll(election, ways * election.world.wayMs, LONG);
      if (election.leader === undefined) return;
    }
  },

  'a winner leaves before the leader that it has deposed has stopped': async (election) => {
    await startLeader(election, LONG);
    election.pingCuts += 1;
    const rival = election.start(LONG);
    await untilRunFor(election, 2);
    election.pingCuts -= 1;
    rival.shutDown();
    await election.expectLeader(1_500 + 40 * election.world.wayMs, 1);
  },

  'a term of elect follows a resignation with a longer lease': async (election) => {
    (await startLeader(election, LONG)).endWork('returns');
    await election.electStranger();
    election.start(SHORT);
    await election.expectLeader(2_000 + 40 * election.world.wayMs, 1);
  },

  'no ping arrives for ten leases, and then the leader dies': async (election) => {
    await startLeader(election, SHORT);
    election.pingCuts += 1;
    election.start(SHORT);
    await sleep(10_000);
    const epoch = await election.latestEpoch();
    if (epoch > 2) election.flag(LEADER_STAYS, `The cut has led to epoch ${epoch}.`);
    election.leader?.kill();
    await election.expectLeader(4_000 + 40 * election.world.wayMs, epoch);
  },

  'with the default lease, the leader reconnects, NATS restarts and a member dies': async (election) => {
    const { world } = election;
    const leader = await startLeader(election, DEFAULTS);
    election.start(DEFAULTS);
    const socket = () => world.nats.sockets.find(({ process }) => process === leader.process);
    const strike = async () => {
      await sleep(1_000);
      // A server dies, and its clients go to another.
      world.nats.restart(0);
      await sleep(2_000);
      // A server vanishes, and the client notices its silence.
      socket()?.stall(DEFAULT_LEASE_MS);
      await sleep(9_000);
      world.nats.restart(2_500);
      await sleep(7_000);
      world.leadership?.kill();
    };
    await Promise.all([strike(), election.expectCalm(23_000)]);
  },
} as const satisfies Record<string, Scene>;
