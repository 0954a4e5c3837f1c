import { sleep } from '../../faults/simulation/service/clients/sleep.ts';
import type { Traits } from './candidate.ts';
import type { Election } from './election.ts';

/*
 * Ways to end a term in which no candidate crashes. Nobody may then wait for a lease, so the bounds here have no lease
 * in them. Each needs a leader and a follower.
 */

/** A call that an outage has interrupted is repeated within this time. */
export const RETRY_MS = 3_000;

/** Resolves when the write of an epoch reaches NATS. */
export function untilRunFor(election: Election, epoch: number): Promise<void> {
  return new Promise((resolve) => {
    election.onWrite = (subject) => {
      if (!subject.endsWith(`.epoch-${epoch}`)) return;
      election.onWrite = undefined;
      resolve();
    };
  });
}

/** Stops the leader, and its followers some time after one has run for election. Then it starts a new candidate. */
export async function replaceAll(election: Election, afterMs: number, traits: Traits): Promise<void> {
  const { leader, running, world } = election;
  const hasRun = untilRunFor(election, (leader?.stint?.epoch ?? 0) + 1);
  leader?.shutDown();
  await hasRun;
  if (afterMs > 0) await sleep(afterMs);
  for (const candidate of running) candidate.shutDown();
  const epoch = election.stints.at(-1)?.epoch;
  const stopMs = (election.leader?.leaseMs ?? 0) / 20;
  election.start(traits);
  await election.expectLeader(stopMs + 200 + 80 * world.wayMs, epoch);
}

/** Freezes all members but the leader for a time. They get the writes of that time afterwards. */
export async function loseMajority({ world }: Election, forMs: number): Promise<void> {
  const { leadership } = world;
  for (const member of world.members) if (member !== leadership) member.freeze();
  await sleep(forMs);
  await world.heal();
}

/** Lets the term end in an outage, in which the followers run for election and get no answer. */
export async function outlastLeases(election: Election, forMs: number): Promise<void> {
  const epoch = election.leader?.stint?.epoch;
  await loseMajority(election, forMs);
  await election.expectLeader(RETRY_MS + 40 * election.world.wayMs, epoch);
}
