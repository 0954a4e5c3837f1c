import type { Msg, NatsConnection, Service, ServiceMsg } from 'nats';
import { BadInputError, NatsUnfitError } from '../../contract/errors.ts';
import { decodeEntries, isFrame } from '../../contract/frame.ts';
import { type MemberApi, type Refused, refused } from '../../contract/outcomes.ts';
import type { ServiceStatus } from '../../contract/status.ts';
import { SERVICE_NAME, subjectsOf } from '../../contract/subjects.ts';
import { every } from '../../contract/way-in.ts';
import { payloadBytesMaxOf } from '../../contract/way-out.ts';
import type { Tracing } from '../../ports.ts';
import { receiveOn, watchPayloadLimit } from '../connection.ts';
import { wholeReply } from './batch-reply.ts';
import { addGuardedService, Switch } from './guarded-service.ts';
import { answering, type CarryOut, Intake, type OnAnswered, UnderWay } from './intake.ts';
import { Operations, traceIn } from './operations.ts';
import { bareReply, opIdIn, Replies, type SendReply, type ServiceReply, statusReply, valueReply } from './reply.ts';
import { readByBatch, readByEnvelope, writeByBatch, writeByEnvelope } from './request-batch.ts';

export interface RegisterServiceOptions {
  readonly connection: NatsConnection;
  readonly prefix?: string;
  readonly member: MemberApi;
  readonly settings: { readonly valueBytesMax: number };
  /** Creates an operation id for a write that has none. It must never return the same id twice, anywhere. */
  readonly newOpId: () => string;
  /** Returns whether the member also takes the writes of a silent one, to which NATS still sends a share of them. */
  readonly coversSilent?: () => boolean;
  /** Knows when another member takes the writes of this one too. */
  readonly shared?: SharedWrites;
  readonly tracer?: Tracing;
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
  /** Stops taking requests. Resolves once all earlier ones are answered. The connection stays open. */
  stop(): Promise<void>;
}

/**
 * Answers clients as the NATS service `register`, with both forms of both operations. All members share one
 * queue group, named after the prefix, so each request reaches one of them: any member for a read, and the
 * one in charge for a write. The statistics (`$SRV.STATS.register`) contain the member's status from the
 * start.
 * @throws BadInputError for an invalid prefix.
 */
export async function startRegisterService(options: RegisterServiceOptions): Promise<RegisterService> {
  const { connection, prefix, member, settings, newOpId, tracer, version, onFailure = () => undefined } = options;
  const { counterOf = () => () => undefined, isObserver = false, coversSilent = () => false } = options;
  const subjects = subjectsOf(prefix);
  const payloadBytesMax = () => payloadBytesMaxOf(connection);
  const replies = new Replies({ connection, subjects, onFailure });
  const { valueBytesMax } = settings;
  const operations = new Operations({ member, valueBytesMax, payloadBytesMax, newOpId, tracer, onFailure });
  const status = (): ServiceStatus => ({ ...member.status(), prefix: subjects.prefix });
  const { member: id, incarnation } = status();
  const writes = new Switch();
  const strayWrites = new Switch();
  const strayReads = new Switch();
  const isWrite = (subject: string) => [subjects.write, subjects.writes, subjects.batchWrites].includes(subject);
  const service = await addGuardedService(
    { connection, replies, onFailure, switchOf: (subject) => (isWrite(subject) ? writes : undefined) },
    {
      name: SERVICE_NAME,
      version,
      description: 'Write-once registers',
      queue: SERVICE_NAME,
      metadata: { member: id, incarnation: String(incarnation), prefix: subjects.prefix },
      statsHandler: async () => status(),
    },
  );
  let stopping = false;
  const { shared = new SharedWrites(connection) } = options;
  /** The number of checks in a row at which it covered a silent member. */
  let looks = 0;
  const stopWatching = watchPayloadLimit(connection, (problem) => onFailure(new NatsUnfitError(problem)));
  void service.stopped.then(stopWatching, stopWatching);
  const underWay = new UnderWay();
  const intake = new Intake();
  const refuseBare = (refusal: Refused) => bareReply(refusal, undefined);
  /** Returns the present limit. If nobody wants the reply, there is no limit. */
  const room = (message: ServiceMsg) => (replies.isWanted(message) ? payloadBytesMax : () => Number.POSITIVE_INFINITY);
  const endpoint = (op: 'write' | 'read', form: Form, subject: string, carryOut: CarryOut) => {
    const onAnswered = counterOf(op, form);
    const refuse = form === 'envelope' ? wholeReply : refuseBare;
    const isShared = (message: ServiceMsg, receivedMs: number) =>
      op === 'write' && (looks > 0 || shared.includes(receivedMs)) && hasOpIds(message, form);
    const parts = { isShared, replies, underWay, intake, refuse, onFailure, onAnswered };
    const take = answering(parts, IF_BROKEN[op], op === 'write' ? atInbox(refuse, carryOut) : carryOut);
    if (op === 'read') {
      const help = answering({ ...parts, isHelping: true }, IF_BROKEN.read, carryOut);
      strayReads.subscription(() => receiveOn(connection, subject, (stray) => help(stray as ServiceMsg), onFailure));
    } else if (form !== 'envelope') {
      const takeStray = (stray: Msg) => {
        if (hasOpIds(stray as ServiceMsg, form)) take(stray as ServiceMsg);
      };
      strayWrites.subscription(() => receiveOn(connection, subject, takeStray, onFailure));
    }
    service.addEndpoint(form === 'subject' ? op : `${op}-${form}`, {
      subject,
      queue: subjects.queue,
      handler: (error, message) => {
        if (error === null) take(message);
      },
    });
  };
  service.addEndpoint('status', {
    subject: subjects.statusOf(id),
    handler: (error, message) => {
      if (error === null) replies.send(message, statusReply(status()));
    },
  });
  const openWrites = () => {
    const operationsOf = (message: ServiceMsg, isShared: boolean) =>
      (isShared ? operations.shared() : operations).tracedBy(traceIn(message));
    endpoint('write', 'subject', subjects.writes, (message, answer, isShared) =>
      writeBySubject(operationsOf(message, isShared), subjects.nameIn(message.subject), message, answer),
    );
    endpoint('write', 'envelope', subjects.write, (message, answer, isShared) =>
      writeByEnvelope(operationsOf(message, isShared), message.data, room(message), answer),
    );
    endpoint('write', 'batch', subjects.batchWrites, (message, answer, isShared) =>
      writeByBatch(
        operationsOf(message, isShared).within(subjects.scopeIn(message.subject)),
        message.data,
        room(message),
        answer,
      ),
    );
  };
  const open = () => {
    if (stopping) return;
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
  let stopLooking: () => void = () => undefined;
  const cover = (covers: boolean) => {
    const hasEnded = looks > 0 && !covers;
    looks = covers ? looks + 1 : 0;
    strayWrites.turn(covers);
    strayReads.turn(looks >= LOOKS_BEFORE_READS);
    if (hasEnded) shared.expect();
  };
  const takeWrites = (takes: boolean) => {
    writes.turn(takes);
    stopLooking();
    cover(false);
    if (takes) stopLooking = every(LOOK_MS, () => cover(coversSilent()), onFailure);
  };
  const stopOnce = () => {
    takeWrites(false);
    stopping = true;
    return stop(service, connection, underWay);
  };
  return { stopped: service.stopped, open, takeWrites, stop: stopOnce };
}

/** The interval at which a member in charge checks whether another one gets a share of the writes. */
const LOOK_MS = 200;
/**
 * The number of such checks before it also takes all reads, which is more work. A member that is only busy has time
 * to come back.
 */
const LOOKS_BEFORE_READS = 5;

/** The time in which a stand-in steps back, and the last writes that it shared have had their turn. */
const SHARED_MS = 3_000;

/** Knows whether writes may arrive that another member runs too. */
export class SharedWrites {
  readonly #connection: Pick<NatsConnection, 'flush'>;
  #flushes = 0;
  #untilMs = 0;

  constructor(connection: Pick<NatsConnection, 'flush'>) {
    this.#connection = connection;
  }

  /** Returns whether a write that arrived at this time may be one of them. */
  includes(receivedMs: number): boolean {
    return this.#flushes > 0 || receivedMs < this.#untilMs;
  }

  /** Expects them among all that NATS has for this member by now. After a freeze, that can take long to read. */
  expect(): void {
    const onRead = () => {
      this.#flushes -= 1;
      this.#untilMs = performance.now() + SHARED_MS;
    };
    this.#flushes += 1;
    this.#connection.flush().then(onRead, onRead);
  }
}

/** Returns whether two members may run the same writes. Without an operation id, one would lose to the other. */
function hasOpIds(message: ServiceMsg, form: Form): boolean {
  try {
    if (form === 'subject') return opIdIn(message) !== undefined;
    return form === 'batch' && isFrame(message.data) && decodeEntries(message.data).every(({ opId }) => opId !== '');
  } catch {
    // The member that gets it in the queue group refuses it.
    return false;
  }
}

/** Handles `register.write.<name>`. The payload is the value, in the request and in the reply. */
function writeBySubject(operations: Operations, name: string, message: ServiceMsg, answer: SendReply): void {
  let opId: string | undefined;
  try {
    opId = opIdIn(message);
  } catch (error) {
    if (!(error instanceof BadInputError)) throw error;
    const refusal = refused(400, error.message);
    answer(() => bareReply(refusal, undefined), [refusal]);
    return;
  }
  // The payload is a view of everything that arrived with it. A copy frees that.
  const value = new Uint8Array(message.data);
  operations.write({ name, value, opId }, (result, idOfWrite) => answer(() => valueReply(result, idOfWrite), [result]));
}

/** Handles `register.read.<name>`. The payload of the reply is the value. */
function readBySubject(operations: Operations, name: string, answer: SendReply): void {
  operations.read(name, (result) => answer(() => valueReply(result, undefined), [result]));
}

/** Handles a write, unless its reply subject shows that it was a mistake. */
function atInbox(refuse: (refusal: Refused) => ServiceReply, carryOut: CarryOut): CarryOut {
  return (message, answer, isShared) => {
    const problem = problemWithReplySubject(message.reply ?? '');
    if (problem === undefined) {
      carryOut(message, answer, isShared);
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

async function stop(service: Service, connection: NatsConnection, underWay: UnderWay): Promise<void> {
  await service.stop();
  await underWay.none();
  if (!connection.isClosed()) await connection.flush().catch(() => undefined);
}
