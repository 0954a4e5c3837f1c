import type { Learned } from '../../../../src/protocol/learner.ts';
import type { Opening } from '../../../../src/protocol/messages.ts';
import { type Answer, MEMBERS, REGISTER, type Rules, type State, type Vote, type WorldSpec } from './world.ts';

/** A ballot has one opening here, since there is one register. */
function openingOf({ ballot, proposal }: Vote): Opening {
  return { ballot, number: 1, writes: [{ name: REGISTER, proposal }], chosen: [] };
}

/** Returns whether an acceptor waits for a timer before it saves an opening. The third member formed the last quorum. */
export function lingers({ forwarder = '' }: WorldSpec, rules: Rules, member: string, { ballot }: Vote): boolean {
  const third = MEMBERS.filter((one) => one !== forwarder && one !== ballot.member);
  const awaited = rules.awaitedFor(third, [forwarder]);
  return awaited.length > 0 && !awaited.includes(member);
}

/**
 * Lists what the shipped learner can conclude in a state: it holds any opening of its epoch, and hears any answers to any
 * openings. Unless the world has no clock, it hears all members, as in a cluster of five.
 */
export function* conclusions(spec: WorldSpec, rules: Rules, { stores, openers }: State): Generator<Learned> {
  const epoch = stores[MEMBERS.indexOf(spec.forwarder as 'a')]?.epoch;
  const answers = MEMBERS.flatMap((member, at) =>
    (stores[at]?.answers ?? [])
      .filter(({ opening }) => opening.epoch === epoch)
      .filter(({ opening }) => member === spec.forwarder || rules.sharesVote(member, opening, spec.hasNoClock ? 3 : 5))
      .map((answer) => ({ ...answer, member })),
  );
  for (const held of openers.flatMap(({ openings }) => openings).filter((one) => one.epoch === epoch)) {
    for (const heard of sequencesOf(answers)) yield* conclude(rules, spec.forwarder, held, heard);
  }
}

type Heard = Answer & { readonly member: string };

/** Two answers are a quorum, and a third one can make up for a refusal. */
function* sequencesOf(answers: readonly Heard[], before: readonly Heard[] = []): Generator<readonly Heard[]> {
  const next = answers.filter(({ member }) => before.every((one) => one.member !== member));
  if (next.length === 0) yield before;
  for (const answer of next) yield* sequencesOf(answers, [...before, answer]);
}

function* conclude(rules: Rules, self: string | undefined, held: Vote, heard: readonly Heard[]): Generator<Learned> {
  const learner = rules.newLearner();
  learner.onOpening(openingOf(held));
  for (const { member, opening, reply } of heard) {
    const opened = rules.openedOf(openingOf(opening), [reply]);
    if (member === self) learner.onSaved(openingOf(opening), [reply]);
    const learned = opened && learner.onVote(opening, member, opened, MEMBERS.length);
    if (learned?.decides.length) yield learned;
  }
}
