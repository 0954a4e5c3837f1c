import type { StreamErasure } from '../../../common/contract/decisions-stream.ts';
import type { StreamCopy, StreamStorage } from '../../../common/contract/stream-storage.ts';
import type { Subjects } from '../../../common/contract/subjects.ts';
import type { Retirement } from '../../../protocol/retirement.ts';
import { CREATE_AGAIN } from './advice.ts';

/** A place where retired values may still be, although the stream no longer delivers them. */
export interface Remain {
  readonly where: 'blocks' | 'raft logs' | 'copies';
  /** Why, and what to do, as sentences. */
  readonly advice: string;
}

const TO_BE_SURE = `To be sure, replace the stream. ${CREATE_AGAIN}`;
const LOGGED_REFUSAL = `If the stream has refused a value, as when it was full, its Raft logs may have it: nats-server before 2.15.1 can replicate a message before it refuses it. To be sure, replace the stream; for a time mark, upgrade NATS first. ${CREATE_AGAIN}`;

/** Describes what a member's unconfirmed overwrite may have left. */
export function remainOfUnconfirmed(member: string): Remain {
  const advice = `JetStream has not confirmed an overwrite that ${member} asked for, so a value may stay in its files. ${TO_BE_SURE}`;
  return { where: 'blocks', advice };
}

/** Lists what stele cannot reach, or cannot know, of the values that some rules cover. */
export function remainsOf(
  { storage, copies }: StreamErasure,
  rules: readonly Retirement[],
  subjects: Subjects,
): Remain[] {
  const remains: Remain[] = [];
  const add = (where: Remain['where'], advice: string) => remains.push({ where, advice });
  // A stream without gaps has all that it ever stored, and none of that is retired.
  if (storage.hasGaps) {
    const why = whyNotOverwritten(storage, rules);
    if (why !== undefined)
      add('blocks', `${why}, so they stay in JetStream's files until it rewrites their blocks. ${TO_BE_SURE}`);
    if (storage.replicas > 1)
      add('raft logs', `Each replica has the values in its Raft log until JetStream compacts that. ${TO_BE_SURE}`);
  } else if (mayHaveLoggedRefusal(storage, rules)) add('raft logs', LOGGED_REFUSAL);
  if (copies === undefined) {
    const permission = 'They need the permission to publish to $JS.API.STREAM.LIST.';
    add('copies', `No member could look for mirrors and sources of the stream. ${permission}`);
  }
  for (const copy of copies ?? []) {
    if (!rules.some(({ name }) => mayHave(copy, subjects.decidedOf(name)))) continue;
    add('copies', `The stream ${copy.name} copies the decisions, and keeps them. Delete it, and create it again.`);
  }
  return remains;
}

/**
 * Returns whether the Raft logs may have a covered value that the stream has refused. A refusal leaves no gap, and the
 * limit that caused it may have been lifted since. So only a stream that is younger than the rules is certain.
 */
function mayHaveLoggedRefusal(
  { replicas, refusesFirst, created }: StreamStorage,
  rules: readonly Retirement[],
): boolean {
  if (replicas === 1 || refusesFirst) return false;
  // A time mark does not record when the members last moved it.
  const isOlder = ({ kind, made }: Retirement) =>
    kind !== 'time' && made !== undefined && made.atMs < Date.parse(created);
  return !rules.every(isOlder);
}

function whyNotOverwritten(storage: StreamStorage, rules: readonly Retirement[]): string | undefined {
  if (!storage.deletesOnly) return 'The settings of this stream let values go without overwriting them';
  return rules.some(({ kind, hadMarks }) => kind !== 'name' || hadMarks)
    ? 'Values that a mark has passed are not overwritten'
    : undefined;
}

/** Returns whether a copy takes a subject, or any below it. */
function mayHave({ subjects }: StreamCopy, subject: string): boolean {
  const tokens = subject.split('.');
  return subjects.some((filter) => {
    const wanted = filter.split('.');
    const at = tokens.findIndex((token, index) => wanted[index] !== token && wanted[index] !== '*');
    return at === -1 || wanted[at] === '>';
  });
}
