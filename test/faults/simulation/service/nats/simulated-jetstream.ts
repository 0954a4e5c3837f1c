import { clockOf } from '../../../../../src/common/timing/timers.ts';
import { Broker, type Published as Parsed } from '../../../../../src/testing/nats/broker.ts';
import { MemoryStream } from '../../../../../src/testing/nats/stream.ts';
import type { VirtualProcess } from '../virtual-process.ts';
import { STREAM_SETTINGS, serveMembers } from './members-api.ts';
import type { Published } from './wire.ts';

/** The clients of a server, as its JetStream sees them. */
export interface Clients {
  listensTo(subject: string): boolean;
  /** Sends a message to the subscribers of a subject, which may differ from its own. */
  sendTo(subject: string, message: Published): void;
}

/** The stream of decisions in memory, inside the simulated NATS. It keeps everything through a restart. */
export class SimulatedJetStream extends Broker {
  readonly stream: MemoryStream;
  readonly #process: VirtualProcess;
  readonly #clients: Clients;

  constructor(process: VirtualProcess, clients: Clients) {
    super((deliver) => deliver());
    this.#process = process;
    this.#clients = clients;
    const clock = clockOf((error) => Promise.reject(error));
    this.stream = new MemoryStream(this, clock, STREAM_SETTINGS.name, STREAM_SETTINGS.subjects.join());
    serveMembers(this, this.stream);
  }

  /** Takes a message of a client. Returns whether it is for JetStream. */
  receive({ subject, reply, bytes, headerBytes }: Published): boolean {
    const text = Buffer.from(bytes.subarray(0, headerBytes)).toString('latin1');
    const headers = headerBytes === 0 ? undefined : { get: () => '', toString: () => text };
    this.#process.enter(() => super.sendTo(subject, { subject, reply, data: bytes.subarray(headerBytes), headers }));
    return super.hasSubscribers(subject);
  }

  override hasSubscribers(subject: string): boolean {
    return this.#clients.listensTo(subject);
  }

  override sendTo(inbox: string, { subject, reply, data, headers }: Parsed): boolean {
    const head = Buffer.from(headers?.code ? `NATS/1.0 ${headers.code}\r\n\r\n` : String(headers ?? ''), 'latin1');
    this.#clients.sendTo(inbox, { subject, reply, bytes: Buffer.concat([head, data]), headerBytes: head.length });
    return true;
  }
}
