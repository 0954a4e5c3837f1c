import { randomUUID } from 'node:crypto';
import type { NatsConnection } from 'nats';
import { natsFaultOf } from '../contract/nats-errors.ts';
import { subjectsOf } from '../contract/subjects.ts';
import { after, listen, listenToEnd } from '../contract/way-in.ts';
import type { Presence } from '../ports.ts';
import type { MemberId } from '../protocol/ballot.ts';
import type { Replica } from '../protocol/epochs.ts';
import { connectionClosed } from './connection.ts';
import { EarlierMembers } from './other-releases.ts';
import { isEarlier, PeerCodec } from './peer-codec.ts';

/** The time after which a silent member counts as down. Members announce themselves every second. */
const LISTEN_MS = 3_500;

/** A serving member, as it announces itself on its prefix. */
export interface Announced extends Replica {
  readonly prefix: string;
  readonly cluster: string;
  readonly epoch: number;
  /** The members of that epoch. */
  readonly members: readonly MemberId[];
}

/**
 * Listens to the announcements of members, until each member of the latest epoch has sent one, or time is up. Sends
 * nothing. This is how the user of a member finds the members, because it may not ask them.
 * @throws the error of NATS if it does not permit this either.
 */
export async function listenForMembers(connection: NatsConnection, prefix: string): Promise<Announced[]> {
  const codec = new PeerCodec();
  const heard = new Map<string, Announced>();
  const { ended, stop } = listenToEnd(connection, subjectsOf(prefix).presenceOf('*'), ({ data }) => {
    const presence = presenceIn(codec, data);
    if (presence?.stage !== 'serving') return;
    const { cluster, member, storeId, epoch } = presence.sender;
    heard.set(storeId, { prefix, cluster, member, storeId, epoch, members: presence.hello.members });
    if (hasEveryone([...heard.values()])) stop();
  });
  await ended.finally(after(LISTEN_MS, stop, () => undefined));
  return [...heard.values()];
}

function hasEveryone(heard: readonly Announced[]): boolean {
  const latest = Math.max(...heard.map(({ epoch }) => epoch));
  const voters = heard.filter(({ epoch }) => epoch === latest);
  return voters.every(({ members }) => members.every((id) => voters.some(({ member }) => member === id)));
}

/** Decodes a presence. Returns undefined for any other message, and for other versions. */
export function presenceIn(codec: PeerCodec, data: Uint8Array): Presence | undefined {
  try {
    const message = codec.decode(data);
    if (message.type !== 'presence') return undefined;
    return isEarlier(data) ? { ...message, isEarlier: true } : message;
  } catch {
    return undefined;
  }
}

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
