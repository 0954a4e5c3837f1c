import type { Msg, MsgHdrs, NatsConnection } from 'nats';
import { NatsUnfitError } from '../../../common/contract/errors.ts';
import type { Group } from '../../../common/contract/group.ts';
import { type MemberApi, type Refused, refused, type WriteResult } from '../../../common/contract/outcomes.ts';
import type { ServiceStatus } from '../../../common/contract/status.ts';
import { SERVICE_NAME, subjectsOf } from '../../../common/contract/subjects.ts';
import { payloadBytesMaxOf } from '../../../common/nats-libraries/sending.ts';
import type { Tracing } from '../../../common/ports.ts';
import type { Settings } from '../../../common/settings.ts';
import { watchPayloadLimit } from '../connection.ts';
import { type QueueWeight, WEIGHTS } from '../queue-weight.ts';
import { answering, type CarryOut, type OnAnswered } from './answering.ts';
import { wholeReply } from './batch-reply.ts';
import { Intake } from './intake.ts';
import { LostWrites } from './lost-writes.ts';
import { Operations } from './operations.ts';
import { PublishedWrites } from './published-writes.ts';
import { bareReply, Replies, type ServiceReply, statusReply } from './reply.ts';
import { readByBatch, readByEnvelope, writeByBatch, writeByEnvelope } from './request-batch.ts';
import { readBySubject, writeBySubject } from './request-subject.ts';
import { ProtocolService } from './services-protocol.ts';
import { traceIn } from './trace-context.ts';
import { UnderWay } from './under-way.ts';

export interface RegisterServiceOptions {
  readonly connection: NatsConnection;
  readonly prefix?: string;
  /** The share of the names, if there are groups. Other names are refused. */
  readonly group?: Group | undefined;
  readonly member: MemberApi;
  readonly settings: { readonly valueBytesMax: number } & Partial<Settings>;
  /** Creates an operation id for a write that has none. It must never return the same id twice, anywhere. */
  readonly newOpId: () => string;
  readonly tracer?: Tracing;
  /** Returns whether NATS gives some requests to two members: see `QueueCheck`. */
  readonly hasDuplicates?: () => boolean;
  readonly queueWeight?: QueueWeight;
  /** Paces the requests. By default by the clock of this process. */
  readonly intake?: Intake;
  /** Whether the member is an observer: then it only takes reads. */
  readonly isObserver?: boolean;
  /** The version of stele: three numbers with dots, as NATS services require. */
  readonly version: string;
  /**
   * Receives errors that the member threw while it handled a request, which was then answered as `unknown` or
   * `unavailable`. Also receives replies that NATS refused.
   */
  readonly onFailure?: (error: unknown) => void;
  /** Creates the function that receives the outcomes of one form of request, for metrics. */
  readonly counterOf?: (op: 'write' | 'read', form: Form) => OnAnswered;
}

/**
 * The form of a request: the register is in the subject, in a JSON body, in a batch of a scope, or passed on by an
 * observer.
 */
type Form = 'subject' | 'envelope' | 'batch' | 'observer';

type EndpointKind = 'status' | 'write' | 'read';

export interface RegisterService {
  /**
   * Settles once the service has ended. The value is an error if NATS ended it, for example because a
   * permission is missing.
   */
  readonly stopped: Promise<Error | null>;
  /**
   * Starts to take reads, unless the service was stopped. From then on, NATS may choose this member for one.
   * Before that, the service only reports the member's status.
   */
  open(): void;
  /** Starts or stops taking writes, once the service is open. */
  takeWrites(takes: boolean): void;
  /** Stops taking reads and lists, or takes them again. */
  takeReads(takes: boolean): void;
  /** Stops taking requests. Resolves once all earlier ones are answered. The connection stays open. */
  stop(): Promise<void>;
  /** Reports the unfinished writes without a reply subject as dropped. Call it once the member has ended. */
  abandon(): void;
}

/**
 * Answers clients as the NATS service `register`, with both forms of both operations. All members share one
 * queue group, named after the prefix, so each request reaches one of them: any member for a read, and the
 * leader for a write. The statistics (`$SRV.STATS.register`) contain the member's status from the
 * start.
 *
 * Never subscribe to writes outside the queue group. A member may say that nothing was started only because no other
 * member has a copy of the request. Where NATS itself makes copies, it answers `unknown` instead.
 * @throws BadInputError for an invalid prefix.
 */
export async function startRegisterService(options: RegisterServiceOptions): Promise<RegisterService> {
  const { connection, prefix, member, settings, newOpId, tracer, version, onFailure = () => undefined } = options;
  const { counterOf = () => () => undefined, isObserver = false, hasDuplicates } = options;
  const subjects = subjectsOf(prefix);
  const payloadBytesMax = () => payloadBytesMaxOf(connection);
  const replies = new Replies({ connection, subjects, onFailure });
  const { valueBytesMax } = settings;
  const operations = new Operations({
    member,
    group: options.group,
    valueBytesMax,
    payloadBytesMax,
    newOpId,
    tracer,
    hasDuplicates,
    onFailure,
  });
  const status = (): ServiceStatus => ({ ...member.status(), prefix: subjects.prefix });
  const { member: id, incarnation } = status();
  const service = new ProtocolService<EndpointKind>({
    connection,
    replies,
    onFailure,
    name: SERVICE_NAME,
    version,
    description: 'Write-once registers',
    metadata: { member: id, incarnation: String(incarnation), prefix: subjects.prefix },
    data: status,
    queueWeight: options.queueWeight,
  });
  service.turn('write', false);
  const stopWatching = watchPayloadLimit(connection, (problem) => onFailure(new NatsUnfitError(problem)));
  void service.stopped.then(stopWatching, stopWatching);
  const underWay = new UnderWay();
  const { intake = new Intake() } = options;
  const lost = new LostWrites(onFailure);
  const published = {
    lost,
    writes: new PublishedWrites({ member, settings, intake, lost, onFailure }),
  };
  const ofPublished = operations.writingWith(published.writes.write);
  void service.stopped.then(() => published.writes.stop());
  const refuseBare = (refusal: WriteResult) => bareReply(refusal, undefined);
  /** Returns the present limit. If nobody wants the reply, there is no limit. */
  const room = (message: Msg) => (replies.isWanted(message) ? payloadBytesMax : () => Number.POSITIVE_INFINITY);
  const nameIn = ({ subject }: Msg) => subjects.nameIn(subject);
  const endpoint = (op: 'write' | 'read', form: Form, subject: string, carryOut: CarryOut) => {
    const name = form === 'subject' ? op : `${op}-${form}`;
    const onAnswered = counterOf(op, form);
    const refuse = form === 'envelope' ? wholeReply : refuseBare;
    const parts = {
      replies,
      underWay,
      intake,
      refuse,
      onFailure,
      onAnswered,
      onProblem: (headers: MsgHdrs) => service.countError(name, headers),
      ...(op === 'write' && { hasDuplicates, published, member, nameIn: form === 'subject' ? nameIn : undefined }),
    };
    const handle = answering(parts, IF_BROKEN[op], op === 'write' ? atInbox(refuse, carryOut) : carryOut);
    const weight = WEIGHTS[form === 'observer' ? 'passedRead' : op];
    service.addEndpoint({ name, kind: op, weight, subject, queue: subjects.queue, handle });
  };
  service.addEndpoint({
    name: 'status',
    kind: 'status',
    subject: subjects.statusOf(id),
    queue: SERVICE_NAME,
    handle: (message) => replies.send(message, statusReply(status())),
  });
  const openWrites = () => {
    const operationsOf = (message: Msg) =>
      (replies.isWanted(message) ? operations : ofPublished).tracedBy(traceIn(message));
    endpoint('write', 'subject', subjects.writes, (message, answer) =>
      writeBySubject(operationsOf(message), nameIn(message), message, answer),
    );
    endpoint('write', 'envelope', subjects.write, (message, answer) =>
      writeByEnvelope(operationsOf(message), message.data, room(message), answer),
    );
    endpoint('write', 'batch', subjects.batchWrites, (message, answer) =>
      writeByBatch(
        operationsOf(message).within(subjects.scopeIn(message.subject)),
        message.data,
        room(message),
        answer,
      ),
    );
  };
  const open = () => {
    if (!isObserver) openWrites();
    endpoint('read', 'subject', subjects.reads, ({ subject }, answer) =>
      readBySubject(operations, subjects.nameIn(subject), answer),
    );
    endpoint('read', 'envelope', subjects.read, (message, answer) =>
      readByEnvelope(operations, message.data, room(message), answer),
    );
    endpoint('read', 'batch', subjects.batchReads, (message, answer) =>
      readByBatch(operations.within(subjects.scopeIn(message.subject)), message.data, room(message), answer),
    );
    if (isObserver) return;
    endpoint('read', 'observer', subjects.passedReadOf('*'), (message, answer) =>
      readBySubject(operations, message.string(), answer),
    );
  };
  return {
    stopped: service.stopped,
    open,
    takeWrites: (takes) => service.turn('write', takes),
    takeReads: (takes) => service.turn('read', takes),
    abandon: () => {
      published.writes.abandon();
      lost.flush();
    },
    stop: async () => {
      published.writes.stop();
      await service.stop();
      await underWay.none();
      lost.flush();
      if (!connection.isClosed()) await connection.flush().catch(() => undefined);
    },
  };
}

/** Handles a write, unless its reply subject shows that it was a mistake. */
function atInbox(refuse: (refusal: Refused) => ServiceReply, carryOut: CarryOut): CarryOut {
  return (message, answer) => {
    const problem = problemWithReplySubject(message.reply ?? '');
    if (problem === undefined) {
      carryOut(message, answer);
      return;
    }
    const refusal = refused(400, problem);
    answer(() => refuse(refusal), [refusal]);
  };
}

/**
 * Describes the problem with the reply subject of a write; undefined if there is none. In the text protocol
 * of NATS, everything after a blank is the reply subject. So `PUB register.write.user.john smith 1` would
 * write `user.john` forever. A real inbox has at least two tokens.
 */
export function problemWithReplySubject(reply: string): string | undefined {
  if (reply === '' || reply.includes('.')) return undefined;
  return `The reply subject ${JSON.stringify(reply)} has only one token, so it is not an inbox. Nothing was written. It is probably the end of a name with a space, which NATS takes for a reply subject. Encode such names (base64url, hex). To write without an answer, leave out the reply subject.`;
}

/** The outcome to report if something threw. */
const IF_BROKEN = { write: { outcome: 'unknown' }, read: { outcome: 'unavailable' } } as const;
