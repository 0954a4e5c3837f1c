import type { MemberId } from '../../protocol/ballot.ts';
import { BadInputError } from './errors.ts';
import { problemWithPrefix } from './names.ts';

export const DEFAULT_PREFIX = 'register';

/** The name of the NATS service, whatever the prefix, as in `$SRV.PING.register` and `nats micro ls`. */
export const SERVICE_NAME = 'register';

/** The subjects of one prefix. Clients need none of those that begin with `_`. */
export interface Subjects {
  readonly prefix: string;
  /** Envelope form. */
  readonly write: string;
  readonly read: string;
  /** Subject form, all registers. */
  readonly writes: string;
  readonly reads: string;
  /** Batches, of all scopes. */
  readonly batchWrites: string;
  readonly batchReads: string;
  /** Batches of registers whose names are the scope or below it. */
  batchWriteOf(scope: string): string;
  batchReadOf(scope: string): string;
  /** Returns the scope in a subject of batches. */
  scopeIn(subject: string): string;
  writeOf(name: string): string;
  readOf(name: string): string;
  /** The subject of decisions on one register, or on those that match NATS wildcards. */
  decidedOf(nameOrPattern: string): string;
  /** Returns the register in a subject of the subject form, or of a decision. */
  nameIn(subject: string): string;
  /*
   * Messages between members have five parts: `_register`, the recipient, two for the kind of message, and the
   * sender. So NATS permissions can restrict each member to its own name. `*` stands for any part.
   */
  /** The subject of a member's messages to one other member. */
  toMember(to: MemberId, kind: string, from: MemberId): string;
  /** The subject of a member's messages to everyone else of its cluster. */
  toCluster(kind: string, from: MemberId): string;
  /** The subject of a member's messages to every process on the prefix. */
  presenceOf(from: MemberId): string;
  /** The subject on which a process tells the others its roster. Releases up to 0.10.0 do not listen there. */
  rosterOf(from: MemberId): string;
  /** The subject of a member's messages that check how NATS treats queue groups: see `QueueCheck`. */
  queueCheckOf(kind: string, from: MemberId): string;
  /** The subject of answers to one process of a member. The answering member adds its id: see `answerBy`. */
  replyTo(to: MemberId, session: string, request: number | '>'): string;
  answerBy(reply: string, from: MemberId): string;
  /** The subject that `answerBy` was given. */
  replyIn(answer: string): string;
  /** The sender in the subject of a message between members. */
  senderIn(subject: string): MemberId;
  /** The part before it, which is the kind of message. */
  kindIn(subject: string): string;
  /** The queue group in which members share requests. */
  readonly queue: string;
  /** `Nats-Msg-Id` of a register's decision. */
  messageIdOf(name: string): string;
  /** The subject that asks a member for its status, whether or not it takes requests. */
  statusOf(member: MemberId): string;
  /**
   * The subject on which JetStream acknowledges to all members that it has stored the decision of a register; `>` for
   * all.
   */
  storedOf(name: string): string;
  /** The subject that asks a member to compare a part of its journal with the stream of decisions. */
  streamCheckOf(member: MemberId): string;
  /** The subject that asks a member to choose the members of the next epoch. */
  changeOf(member: MemberId): string;
  /**
   * The subject that asks to retire a name, or registers below it; `>` for all. It is outside the prefix, so that no
   * permission for the prefix includes it.
   */
  retireOf(name: string): string;
  /** The subject that asks all members to report events, for a few seconds: see `trace.ts`. */
  readonly watch: string;
  /** The subject of the answer to one question that a member asks JetStream. */
  answerTo(member: MemberId, question: string): string;
  /** The subject on which an observer passes a read on to a member; `*` for all observers. */
  passedReadOf(from: MemberId | '*'): string;
  /** The subject of the answers to one question that a service is asked. Members may answer below `_INBOX` only. */
  inboxOf(member: MemberId, question: string): string;
  /** The subject on which tools pull a member's journal: see `journal.ts`. */
  pullOf(member: MemberId): string;
  /** Returns whether only one member listens on a subject. */
  isTo(member: MemberId, subject: string): boolean;
  /** Returns whether the service or a member listens on a subject. */
  isOwn(subject: string): boolean;
  /** Returns whether a subject is for messages between members. */
  isInternal(subject: string): boolean;
  /**
   * Returns whether a member may answer on a subject. Otherwise a user who may only ask could have an answer written
   * to a register, or sent as a command to the API of NATS, whose subjects begin with $.
   */
  mayAnswerOn(reply: string | undefined): reply is string;
}

/**
 * Builds the subjects of a prefix.
 * @throws BadInputError for an invalid prefix.
 */
export function subjectsOf(prefix: string = DEFAULT_PREFIX): Subjects {
  const problem = problemWithPrefix(prefix);
  if (problem !== undefined) throw new BadInputError(problem);
  const write = `${prefix}.write`;
  const read = `${prefix}.read`;
  const batchWrite = `${prefix}.batch.write`;
  const batchRead = `${prefix}.batch.read`;
  const internal = `_${prefix}.`;
  const own = `${prefix}.`;
  const isOwn = (subject: string) => subject.startsWith(own) || subject.startsWith(internal);
  return {
    prefix,
    write,
    read,
    writes: `${write}.>`,
    reads: `${read}.>`,
    batchWrites: `${batchWrite}.>`,
    batchReads: `${batchRead}.>`,
    batchWriteOf: (scope) => `${batchWrite}.${scope}`,
    batchReadOf: (scope) => `${batchRead}.${scope}`,
    scopeIn: (subject) => subject.slice((subject.startsWith(batchWrite) ? batchWrite : batchRead).length + 1),
    writeOf: (name) => `${write}.${name}`,
    readOf: (name) => `${read}.${name}`,
    decidedOf: (nameOrPattern) => `${prefix}.decided.${nameOrPattern}`,
    // All three are one token after the prefix.
    nameIn: (subject) => subject.slice(subject.indexOf('.', prefix.length + 1) + 1),
    queue: prefix,
    // One stream may store the decisions of several clusters. Names have no colon, so the ids differ.
    messageIdOf: (name) => (prefix === DEFAULT_PREFIX ? name : `${prefix}:${name}`),
    toMember: (to, kind, from) => `${internal}${to}.member.${kind}.${from}`,
    // The id of a member cannot have an @.
    toCluster: (kind, from) => `${internal}@.cluster.${kind}.${from}`,
    presenceOf: (from) => `${internal}@.prefix.presence.${from}`,
    rosterOf: (from) => `${internal}@.prefix.roster.${from}`,
    queueCheckOf: (kind, from) => `${internal}@.queue.${kind}.${from}`,
    replyTo: (to, session, request) => `${internal}${to}.${session}.${request}`,
    answerBy: (reply, from) => `${reply}.${from}`,
    replyIn: (answer) => answer.slice(0, answer.lastIndexOf('.')),
    senderIn: (subject) => subject.slice(subject.lastIndexOf('.') + 1),
    kindIn: (subject) => subject.split('.').at(-2) ?? '',
    statusOf: (member) => `${internal}${member}.status.get`,
    storedOf: (name) => `${internal}@.stored.${name}`,
    streamCheckOf: (member) => `${internal}${member}.stream.check`,
    changeOf: (member) => `${internal}${member}.members.change`,
    retireOf: (name) => `$RETIRE.${prefix}.@.${name}`,
    watch: `${internal}@.trace.watch`,
    answerTo: (member, question) => `${internal}${member}.answer.${question}`,
    passedReadOf: (from) => `${internal}@.prefix.read.${from}`,
    inboxOf: (member, question) => `_INBOX.${member}.${question}`,
    pullOf: (member) => `${internal}${member}.pull`,
    isTo: (member, subject) => subject.startsWith(`${internal}${member}.`),
    isOwn,
    isInternal: (subject) => subject.startsWith(internal),
    mayAnswerOn: (reply): reply is string =>
      reply !== undefined && reply !== '' && !reply.startsWith('$') && !isOwn(reply),
  };
}
