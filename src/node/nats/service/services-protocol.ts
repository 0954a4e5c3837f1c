import { randomUUID } from 'node:crypto';
import type { Msg, MsgHdrs, NatsConnection, Subscription } from 'nats';
import { ERROR_CODE_HEADER, ERROR_HEADER, readyHeaders } from '../../../common/contract/headers.ts';
import { followClosed } from '../../../common/nats-libraries/connection-status.ts';
import { listen } from '../../../common/nats-libraries/guarded-callbacks.ts';
import { payloadBytesMaxOf } from '../../../common/nats-libraries/sending.ts';
import { asError } from '../../../common/thrown.ts';
import type { OnFailure } from '../../../common/timing/timers.ts';
import type { QueueWeight } from '../queue-weight.ts';
import { problemLines, type Replies, type ServiceReply } from './reply.ts';

export interface ServiceOptions {
  readonly connection: NatsConnection;
  readonly replies: Replies;
  /** Receives the errors that a handler throws. */
  readonly onFailure: OnFailure;
  readonly name: string;
  readonly version: string;
  readonly description: string;
  readonly metadata: Record<string, string>;
  /** Returns the `data` of each endpoint in the statistics. */
  readonly data: () => unknown;
  readonly queueWeight?: QueueWeight | undefined;
}

interface EndpointOptions<Kind> {
  readonly name: string;
  readonly subject: string;
  readonly queue: string;
  /** Endpoints of one kind are switched on and off together. */
  readonly kind: Kind;
  /** The number of its subscriptions while the member has weight: see `QueueWeight`. One by default. */
  readonly weight?: number;
  readonly handle: (request: Msg) => void;
}

interface Endpoint<Kind> extends EndpointOptions<Kind> {
  /** Undefined while the endpoint is switched off. */
  subscription: Subscription | undefined;
  stopRepeating?: (() => void) | undefined;
  readonly counts: { requests: number; tookMs: number; errors: number; lastError: string };
}

interface Answer {
  readonly endpoints?: readonly object[];
  readonly [field: string]: unknown;
}

const NOTHING = new Uint8Array(0);
/** The statistics of all endpoints must fit in one message. */
const LAST_ERROR_LENGTH_MAX = 200;

/**
 * Speaks the NATS services protocol: it answers `$SRV.PING`, `$SRV.INFO` and `$SRV.STATS` with the fields that a service
 * of the package `nats` sends. That one does not suit a member, because it cannot switch an endpoint off, and ends the
 * process if NATS refuses one of its answers. `@nats-io/nats-core` has none.
 */
export class ProtocolService<Kind> {
  /** Resolves once the service has ended, with an error if NATS ended one of its subscriptions. */
  readonly stopped: Promise<Error | null>;
  readonly #options: ServiceOptions;
  readonly #id = randomUUID();
  readonly #endpoints: Endpoint<Kind>[] = [];
  readonly #switchedOff = new Set<Kind>();
  readonly #discovery: readonly Subscription[];
  readonly #ending = new AbortController();

  constructor(options: ServiceOptions) {
    this.#options = options;
    const started = new Date().toISOString();
    this.#discovery = [
      ...this.#answer('PING', () => ({})),
      ...this.#answer('STATS', () => ({ started, endpoints: this.#statistics() })),
      ...this.#answer('INFO', () => ({ description: options.description, endpoints: this.#endpoints.map(describe) })),
    ];
    const { signal } = this.#ending;
    signal.addEventListener(
      'abort',
      followClosed(options.connection, () => this.stop()),
    );
    this.stopped = new Promise((resolve) => {
      signal.addEventListener('abort', () => void this.#drainAll().then(() => resolve(signal.reason)));
    });
  }

  /** Adds an endpoint, unless the service has ended. */
  addEndpoint(options: EndpointOptions<Kind>): void {
    if (this.#ending.signal.aborted) return;
    const counts = { requests: 0, tookMs: 0, errors: 0, lastError: '' };
    const endpoint = { ...options, subscription: undefined, counts };
    this.#endpoints.push(endpoint);
    // Subscribe in any case, so that a missing permission shows now, and not when the endpoint is needed.
    this.#turnOn(endpoint);
    if (this.#switchedOff.has(options.kind)) this.#turnOff(endpoint);
  }

  /**
   * Switches the endpoints of a kind, also those that are added later. One that is off stays visible in `nats micro`,
   * and still handles the requests that were delivered before.
   */
  turn(kind: Kind, isOn: boolean): void {
    if (this.#ending.signal.aborted) return;
    if (isOn) this.#switchedOff.delete(kind);
    else this.#switchedOff.add(kind);
    for (const endpoint of this.#endpoints.filter((one) => one.kind === kind)) {
      if (isOn) this.#turnOn(endpoint);
      else this.#turnOff(endpoint);
    }
  }

  /** Counts a reply of an endpoint as an error, if its headers have one. */
  countError(endpointName: string, headers: MsgHdrs): void {
    const code = headers.get(ERROR_CODE_HEADER);
    const counts = this.#endpoints.find(({ name }) => name === endpointName)?.counts;
    if (code === '' || counts === undefined) return;
    counts.errors += 1;
    counts.lastError = `${code}:${headers.get(ERROR_HEADER)}`.slice(0, LAST_ERROR_LENGTH_MAX);
  }

  /** Unsubscribes. Resolves once the requests that were delivered before are handled. */
  stop(): Promise<unknown> {
    this.#ending.abort(null);
    return this.stopped;
  }

  #turnOn(endpoint: Endpoint<Kind>): void {
    if (endpoint.subscription !== undefined) return;
    const { subject, queue, weight = 1 } = endpoint;
    const subscribe = () => this.#subscribe(subject, { queue }, (request) => this.#handle(endpoint, request));
    endpoint.subscription = subscribe();
    endpoint.stopRepeating = this.#options.queueWeight?.repeat(weight, subscribe);
  }

  #turnOff(endpoint: Endpoint<Kind>): void {
    endpoint.stopRepeating?.();
    void drain(endpoint.subscription);
    endpoint.subscription = undefined;
  }

  #handle({ handle, counts }: Endpoint<Kind>, request: Msg): void {
    const startMs = performance.now();
    try {
      handle(request);
    } catch (error) {
      counts.errors += 1;
      counts.lastError = asError(error).message;
      this.#options.replies.send(request, { payload: NOTHING, headers: errorHeaders(500, counts.lastError) });
      this.#options.onFailure(error);
    }
    counts.requests += 1;
    counts.tookMs += performance.now() - startMs;
  }

  /** Answers a question to all services, to those of this name, and to this instance. */
  #answer(verb: 'PING' | 'INFO' | 'STATS', fields: () => Answer): Subscription[] {
    const { name, version, metadata, replies, connection } = this.#options;
    const common = { type: `io.nats.micro.v1.${verb.toLowerCase()}_response`, name, id: this.#id, version, metadata };
    return [`$SRV.${verb}`, `$SRV.${verb}.${name}`, `$SRV.${verb}.${name}.${this.#id}`].map((subject) =>
      this.#subscribe(subject, {}, (request) =>
        replies.send(request, replyOf({ ...common, ...fields() }, payloadBytesMaxOf(connection))),
      ),
    );
  }

  #statistics(): object[] {
    const data = this.#options.data();
    return this.#endpoints.map((endpoint) => {
      const { requests, tookMs, errors, lastError } = endpoint.counts;
      return {
        ...describe(endpoint),
        num_requests: requests,
        num_errors: errors,
        last_error: lastError,
        processing_time: Math.round(tookMs * 1e6),
        average_processing_time: Math.round((tookMs * 1e6) / Math.max(1, requests)),
        data,
      };
    });
  }

  #subscribe(subject: string, options: { queue?: string }, receive: (request: Msg) => void): Subscription {
    const { connection, onFailure } = this.#options;
    const callback = (error: Error | null, request: Msg) =>
      error === null ? receive(request) : this.#ending.abort(error);
    return listen(connection, subject, { ...options, callback }, onFailure);
  }

  async #drainAll(): Promise<void> {
    // These end first, so the drains below also wait for their requests.
    for (const { stopRepeating } of this.#endpoints) stopRepeating?.();
    await Promise.all([...this.#endpoints.map(({ subscription }) => subscription), ...this.#discovery].map(drain));
  }
}

function describe({ name, subject, queue }: EndpointOptions<unknown>): object {
  return { name, subject, queue_group: queue };
}

async function drain(subscription: Subscription | undefined): Promise<void> {
  // It fails if the subscription has ended already, as that of a closed connection has.
  await subscription?.drain().catch(() => undefined);
}

function replyOf(answer: Answer, payloadBytesMax: number): ServiceReply {
  const whole = Buffer.from(JSON.stringify(answer));
  // With a small `max_payload`, the last errors give way to the status of the member.
  const withoutErrors = () => JSON.stringify(answer, (key, value) => (key === 'last_error' ? undefined : value));
  const payload = whole.length <= payloadBytesMax ? whole : Buffer.from(withoutErrors());
  // The first endpoint is kept if possible, because its statistics have the status of the member.
  return { payload, ifTooLarge: (bytesMax) => shortened(answer, 1, bytesMax) };
}

/** Builds an answer with only its first endpoints. If that is too large, it loses those, and then its payload. */
function shortened(answer: Answer, endpoints: number, bytesMax: number): ServiceReply {
  const error = `This answer is incomplete, because it is larger than the ${bytesMax} bytes that NATS carries (max_payload).`;
  const headers = errorHeaders(413, error);
  if (endpoints < 0) return { payload: NOTHING, headers };
  const payload = Buffer.from(JSON.stringify({ ...answer, endpoints: answer.endpoints?.slice(0, endpoints) }));
  return { payload, headers, ifTooLarge: () => shortened(answer, endpoints - 1, bytesMax) };
}

function errorHeaders(code: number, error: string): MsgHdrs {
  return readyHeaders(problemLines(code, error));
}
