/** The parts of a connection to NATS that the library uses. A program may have another copy of `nats` than stele. */
export interface Connection {
  readonly info?: { readonly headers?: boolean; readonly max_payload?: number };
  request(subject: string, payload?: Uint8Array, options?: NatsRequestOptions): Promise<Message>;
  requestMany(subject: string, payload?: Uint8Array, options?: RequestManyOptions): Promise<AsyncIterable<Message>>;
  subscribe(subject: string, options?: SubscribeOptions): { unsubscribe(): void };
  flush(): Promise<void>;
  stats?(): { readonly inBytes: number; readonly outMsgs: number };
  status(): AsyncIterable<{ readonly type: string }>;
  closed(): Promise<unknown>;
}

/**
 * The key of a method that returns whether a test expects its outage to last, so that recipes need not wait it out.
 * Only the connection of registers in memory has it, and clients pass its result on under the same key. The recipes
 * repeat this name, since they import nothing internal.
 */
export const IS_OUTAGE_LASTING = Symbol.for('stele.isOutageLasting');

// Each type is a subset of the one in the package, because TypeScript compares parameters contravariantly.

interface NatsRequestOptions {
  timeout: number;
  headers?: MessageHeaders;
}

interface RequestManyOptions {
  maxWait?: number;
  /** Whether the replies need their own inbox. */
  noMux?: boolean;
  headers?: MessageHeaders;
}

interface SubscribeOptions {
  callback?: (error: Error | null, message: Message) => void;
}

export interface Message {
  readonly subject: string;
  readonly data: Uint8Array;
  readonly headers?: MessageHeaders;
  /** The subject that `respond` publishes on. Empty if no reply is expected. */
  readonly reply?: string;
  respond(payload?: Uint8Array): boolean;
}

export interface MessageHeaders {
  /** The status in a reply of the NATS server itself. 0 in other messages. */
  readonly code?: number;
  get(name: string): string;
}
