import type { Transport } from 'nats/lib/nats-base-client/transport.js';
import type { VirtualProcess } from '../virtual-process.ts';
import type { SimulatedNats } from './simulated-nats.ts';
import { operationsIn } from './wire.ts';

/** The network between one process and NATS. Both directions are alike. */
export class Link {
  delayMs = 0;
  bytesPerMs = Number.POSITIVE_INFINITY;
  /** The most bytes that were in flight in one direction, with those that waited to be sent. */
  peakBytes = 0;
}

/** One direction of a TCP connection: it delays, and keeps the order. */
class Pipe {
  readonly #process: VirtualProcess;
  readonly #link: Link;
  readonly #waiting: (() => void)[] = [];
  #bytes = 0;
  /** When the last byte so far has left, and when it arrives. */
  #sentMs = 0;
  #lastMs = 0;

  constructor(process: VirtualProcess, link: Link) {
    this.#process = process;
    this.#link = link;
  }

  carry(delayMs: number, arrive: () => void, bytes = 0): void {
    const { timeline } = this.#process;
    const link = this.#link;
    this.#bytes += bytes;
    link.peakBytes = Math.max(link.peakBytes, this.#bytes);
    this.#sentMs = Math.max(this.#sentMs, timeline.nowMs) + bytes / link.bytesPerMs;
    this.#lastMs = Math.max(this.#lastMs, this.#sentMs + link.delayMs + delayMs);
    this.#waiting.push(arrive);
    timeline.plan(this.#lastMs - timeline.nowMs, () => {
      this.#bytes -= bytes;
      this.#waiting.shift()?.();
    });
  }
}

/** What the package `nats` gets in place of a TCP socket. */
export class Socket implements Transport {
  readonly lang = 'simulated';
  readonly version = '0';
  readonly process: VirtualProcess;
  isClosed = false;
  readonly #nats: SimulatedNats;
  readonly #up: Pipe;
  readonly #down: Pipe;
  readonly #received: Uint8Array[] = [];
  readonly #onClosed: (() => void)[] = [];
  #wake: () => void = () => undefined;

  constructor(nats: SimulatedNats, process: VirtualProcess) {
    this.#nats = nats;
    this.process = process;
    this.#up = new Pipe(process, nats.linkOf(process.name));
    this.#down = new Pipe(process, nats.linkOf(process.name));
  }

  async connect(): Promise<void> {
    this.#nats.accept(this);
    this.process.atEnd(() => this.#hangUp());
  }

  send(frame: Uint8Array): void {
    if (this.isClosed) return;
    const delayMs = this.#nats.delayMs();
    for (const operation of operationsIn(frame)) {
      const isInterest = operation.type === 'SUB' || operation.type === 'UNSUB';
      const lateMs = isInterest ? this.#nats.lateMs(`late ${operation.type}`) : 0;
      const bytes = operation.type === 'PUB' ? operation.subject.length + operation.bytes.length : 0;
      this.#up.carry(delayMs + lateMs, () => this.#nats.handle(this, operation), bytes);
    }
  }

  /** Sends bytes from the server to the client. */
  deliver(bytes: Uint8Array): void {
    this.#toClient(() => {
      this.#received.push(bytes);
      this.#wake();
    }, bytes.length);
  }

  /** Tells the client that the server has closed the connection. */
  reset(): void {
    this.#toClient(() => this.disconnect());
  }

  /** Holds back all data in both directions. */
  stall(durationMs: number): void {
    for (const pipe of [this.#up, this.#down]) pipe.carry(durationMs, () => undefined);
  }

  async *[Symbol.asyncIterator](): AsyncIterableIterator<Uint8Array> {
    while (!this.isClosed) {
      const bytes = this.#received.shift();
      if (bytes !== undefined) yield bytes;
      else {
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
        });
      }
    }
  }

  disconnect(): void {
    if (this.isClosed) return;
    this.#hangUp();
    this.#wake();
    for (const tell of this.#onClosed) tell();
  }

  async close(): Promise<void> {
    // As the real transport does, it reports no end of a connection that was never made.
    if (this.#nats.hasAccepted(this)) this.disconnect();
  }

  closed(): Promise<void> {
    return new Promise((resolve) => this.#onClosed.push(resolve));
  }

  isEncrypted(): boolean {
    return false;
  }

  discard(): void {}

  #hangUp(): void {
    this.isClosed = true;
    this.#up.carry(this.#nats.delayMs(), () => this.#nats.drop(this));
  }

  #toClient(arrive: () => void, bytes = 0): void {
    this.#down.carry(this.#nats.delayMs(), () => this.process.enter(arrive), bytes);
  }
}
