import type { Learned } from '../../../../src/protocol/learner.ts';
import type { FastAccept } from '../../../../src/protocol/messages.ts';
import { type Answer, MEMBERS, type ModelConfig, REGISTER, type Rules, type State, type Vote } from './config.ts';

/** A ballot has one fast accept here, since there is one register. */
function fastAcceptOf({ ballot, proposal }: Vote): FastAccept {
  return { ballot, number: 1, writes: [{ name: REGISTER, proposal }], chosen: [] };
}

/** Returns whether an acceptor waits for a timer before it saves a fast accept. The third member formed the last quorum. */
export function lingers({ forwarder = '' }: ModelConfig, rules: Rules, member: string, { ballot }: Vote): boolean {
  const third = MEMBERS.filter((one) => one !== forwarder && one !== ballot.member);
  const awaited = rules.awaitedFor(third, [forwarder]);
  return awaited.length > 0 && !awaited.includes(member);
}

/**
 * Lists what the shipped learner can conclude in a state: it holds any fast accept of its epoch, and hears any answers to any
 * fast accepts. Unless the model configuration has no clock, it hears all members, as in a cluster of five.
 */
export function* conclusions(spec: ModelConfig, rules: Rules, { stores, fastProposers }: State): Generator<Learned> {
  const epoch = stores[MEMBERS.indexOf(spec.forwarder as 'a')]?.epoch;
  const answers = MEMBERS.flatMap((member, at) =>
    (stores[at]?.answers ?? [])
      .filter(({ fastAccept }) => fastAccept.epoch === epoch)
      .filter(
        ({ fastAccept }) => member === spec.forwarder || rules.sharesVote(member, fastAccept, spec.hasNoClock ? 3 : 5),
      )
      .map((answer) => ({ ...answer, member })),
  );
  for (const held of fastProposers.flatMap(({ fastAccepts }) => fastAccepts).filter((one) => one.epoch === epoch)) {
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
  learner.onFastAccept(fastAcceptOf(held));
  for (const { member, fastAccept, reply } of heard) {
    const fastAccepted = rules.fastAcceptedOf(fastAcceptOf(fastAccept), [reply]);
    if (member === self) learner.onSaved(fastAcceptOf(fastAccept), [reply]);
    const learned = fastAccepted && learner.onVote(fastAccept, member, fastAccepted, MEMBERS.length);
    if (learned?.decides.length) yield learned;
  }
}
