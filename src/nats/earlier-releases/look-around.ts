import { randomUUID } from 'node:crypto';
import type { NatsConnection } from 'nats';
import { subjectsOf } from '../../contract/subjects.ts';
import { listen } from '../../nats-libraries/guarded-callbacks.ts';
import { natsFaultOf } from '../../nats-libraries/nats-errors.ts';
import type { Presence } from '../../ports.ts';
import type { MemberId } from '../../protocol/ballot.ts';
import { after } from '../../timing/timers.ts';
import { connectionClosed } from '../connection.ts';
import { presenceIn } from '../discovery.ts';
import { PeerCodec } from '../peer-codec.ts';
import { EarlierMembers } from './earlier-members.ts';

/** Longer than a heartbeat, with which members of every release say who they are, or at least that they are there. */
const LOOK_AROUND_MS = 1_500;

/** The members that serve on a prefix. */
export interface Company {
  readonly members: readonly Presence[];
  /** Whether one of an earlier release said hello. NATS may not permit to ask which one. */
  readonly isGreeted: boolean;
  /** Whether anybody answered the question for services. If not, NATS does not permit it. */
  readonly isAnswered: boolean;
}

/**
 * Finds the members that serve on a prefix, of whatever release, for one that has not begun yet. If there is none,
 * NATS says so at once.
 * @param isAnswerEnough whether to stop at the first answer, which shows that NATS permits the question.
 * @throws ConnectionClosedError
 */
export async function lookAround(
  connection: NatsConnection,
  self: MemberId,
  prefix?: string,
  isAnswerEnough = false,
): Promise<Company> {
  const subjects = subjectsOf(prefix);
  const members: Presence[] = [];
  let isGreeted = false;
  let isAnswered = false;
  let end: () => void = () => undefined;
  const ended = new Promise<void>((resolve) => {
    end = resolve;
  });
  const note = (found: Presence | undefined) => {
    if (found?.stage === 'serving') members.push(found);
  };
  const earlier = new EarlierMembers({ connection, subjects, member: self, session: randomUUID(), onFound: note });
  const codec = new PeerCodec();
  const onHello = () => {
    isGreeted = true;
  };
  // The server itself answers without data where there is no service.
  const onAnswer = (statistics: Uint8Array) => {
    isAnswered = true;
    if (statistics.length === 0 || isAnswerEnough) end();
    else earlier.hear(statistics);
  };
  const hear = (subject: string, callback: (data: Uint8Array) => void) =>
    listen(connection, subject, { callback: (error, message) => error ?? callback(message.data) }, () => undefined);
  const subscriptions = [
    hear(earlier.inbox, onAnswer),
    hear(subjects.presenceOf('*'), (data) => note(presenceIn(codec, data))),
    ...subjects.earlierHellosTo(self).map((subject) => hear(subject, onHello)),
  ];
  try {
    if (isAnswerEnough) earlier.ask();
    await Promise.race([untilConnected(connection), ended]);
    earlier.ask();
    const stop = after(LOOK_AROUND_MS, end, end);
    await ended;
    stop();
  } finally {
    for (const subscription of subscriptions) subscription.unsubscribe();
  }
  return { members, isGreeted, isAnswered };
}

async function untilConnected(connection: NatsConnection): Promise<void> {
  while (true) {
    try {
      return await connection.flush();
    } catch (error) {
      // It fails whenever the connection is lost, and another try waits for the next one.
      if (connection.isClosed() || natsFaultOf(error) === 'closed') throw connectionClosed(error);
    }
  }
}
