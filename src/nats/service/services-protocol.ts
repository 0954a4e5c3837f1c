import { randomUUID } from 'node:crypto';
import type { Msg, NatsConnection, ServiceMsg, Subscription } from 'nats';
import { listen } from '../../nats-libraries/guarded-callbacks.ts';
import { respond } from '../../nats-libraries/sending.ts';
import type { OnFailure } from '../../timing/timers.ts';

/** The description of a NATS service. */
export interface ServiceOptions {
  readonly name: string;
  readonly version: string;
  readonly description: string;
  /** The queue group of endpoints that name none. */
  readonly queue: string;
  readonly metadata: Record<string, string>;
  /** Returns the `data` of each endpoint in the statistics. */
  readonly statsHandler: () => Promise<unknown>;
}

interface EndpointOptions {
  readonly subject: string;
  readonly queue?: string;
  readonly handler: (error: Error | null, message: ServiceMsg) => void;
}

/** The part of a service of the package `nats` that a member uses. */
export interface NatsService {
  /** Resolves once the service has ended, with an error if NATS ended one of its subscriptions. */
  readonly stopped: Promise<Error | null>;
  addEndpoint(name: string, options: EndpointOptions): unknown;
  /** Unsubscribes. Resolves once the requests that were delivered before are handled. */
  stop(): Promise<unknown>;
}

interface Endpoint {
  readonly about: { readonly name: string; readonly subject: string; readonly queue_group: string };
  requests: number;
  tookMs: number;
}

/**
 * Speaks the NATS services protocol over a connection of `@nats-io/nats-core`, which has no services of its own. It
 * answers `$SRV.PING`, `$SRV.INFO` and `$SRV.STATS` with the fields that the package `nats` sends.
 */
export class ProtocolService implements NatsService {
  readonly stopped: Promise<Error | null>;
  readonly #connection: NatsConnection;
  readonly #options: ServiceOptions;
  readonly #onFailure: OnFailure;
  readonly #id = randomUUID();
  readonly #started = new Date().toISOString();
  readonly #endpoints: Endpoint[] = [];
  readonly #subscriptions: Subscription[] = [];
  readonly #ending = new AbortController();

  constructor(connection: NatsConnection, options: ServiceOptions, onFailure: OnFailure) {
    this.#connection = connection;
    this.#options = options;
    this.#onFailure = onFailure;
    const { signal } = this.#ending;
    this.stopped = new Promise((resolve) => {
      signal.addEventListener('abort', () => void this.#drain().then(() => resolve(signal.reason)));
    });
    void connection.closed().then(() => this.stop());
    this.#answer('PING', async () => ({}));
    this.#answer('STATS', async () => ({ started: this.#started, endpoints: await this.#statistics() }));
    this.#answer('INFO', async () => ({
      description: options.description,
      endpoints: this.#endpoints.map(({ about }) => about),
    }));
  }

  addEndpoint(name: string, { subject, queue = this.#options.queue, handler }: EndpointOptions): void {
    const endpoint: Endpoint = { about: { name, subject, queue_group: queue }, requests: 0, tookMs: 0 };
    this.#subscribe(subject, { queue }, (message) => {
      const startMs = performance.now();
      // A member calls nothing of a `ServiceMsg` that a plain message lacks.
      handler(null, message as ServiceMsg);
      endpoint.requests += 1;
      endpoint.tookMs += performance.now() - startMs;
    });
    this.#endpoints.push(endpoint);
  }

  stop(): Promise<unknown> {
    this.#ending.abort(null);
    return this.stopped;
  }

  /** Answers a question to all services, to those of this name, and to this instance. */
  #answer(verb: 'PING' | 'INFO' | 'STATS', fields: () => Promise<object>): void {
    const { name, version, metadata } = this.#options;
    const common = { type: `io.nats.micro.v1.${verb.toLowerCase()}_response`, name, id: this.#id, version, metadata };
    for (const subject of [`$SRV.${verb}`, `$SRV.${verb}.${name}`, `$SRV.${verb}.${name}.${this.#id}`]) {
      this.#subscribe(subject, {}, async (message) => {
        respond(message, Buffer.from(JSON.stringify({ ...common, ...(await fields()) })));
      });
    }
  }

  async #statistics(): Promise<object[]> {
    const data = await this.#options.statsHandler();
    return this.#endpoints.map(({ about, requests, tookMs }) => ({
      ...about,
      num_requests: requests,
      num_errors: 0,
      processing_time: Math.round(tookMs * 1e6),
      average_processing_time: Math.round((tookMs * 1e6) / Math.max(1, requests)),
      data,
    }));
  }

  #subscribe(subject: string, options: { queue?: string }, receive: (message: Msg) => unknown): void {
    const callback = (error: Error | null, message: Msg) =>
      error === null ? receive(message) : this.#ending.abort(error);
    this.#subscriptions.push(listen(this.#connection, subject, { ...options, callback }, this.#onFailure));
  }

  async #drain(): Promise<void> {
    if (this.#connection.isClosed()) return;
    await Promise.allSettled(this.#subscriptions.map(async (subscription) => await subscription.drain()));
  }
}
