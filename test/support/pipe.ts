import type { Socket } from 'node:net';

/** What one direction of a wire does to its bytes. As in TCP, they keep their order and are never altered. */
export interface Weather {
  /** Whether everything waits, the end of a connection too. */
  readonly held: boolean;
  readonly delayMs: number;
  readonly bytesPerSecond: number;
}

export const FAIR: Weather = { held: false, delayMs: 0, bytesPerSecond: Number.POSITIVE_INFINITY };

interface Piece {
  /** Undefined for the end of the connection. */
  readonly bytes: Buffer | undefined;
  readonly dueMs: number;
}

/** Beyond either limit the source is not read, so that its sender notices, as with any full socket. */
const UNDER_WAY_BYTES_MAX = 4_194_304;
const BACKLOG_MS_MAX = 50;

/** Carries what one socket receives to another, through weather. */
export class Pipe {
  readonly #from: Socket;
  readonly #to: Socket;
  readonly #pieces: Piece[] = [];
  #weather = FAIR;
  #bytes = 0;
  /** The time at which the last piece has left, at the rate of the weather. */
  #sentMs = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(from: Socket, to: Socket) {
    this.#from = from;
    this.#to = to;
    from.on('data', (bytes: Buffer) => this.#take(bytes));
    from.once('close', () => this.#take(undefined));
    to.once('close', () => this.#pass());
  }

  set(weather: Weather): void {
    this.#weather = weather;
    this.#pass();
  }

  #take(bytes: Buffer | undefined): void {
    const { delayMs, bytesPerSecond } = this.#weather;
    const length = bytes?.length ?? 0;
    this.#sentMs = Math.max(this.#sentMs, performance.now()) + (length / bytesPerSecond) * 1_000;
    this.#pieces.push({ bytes, dueMs: this.#sentMs + delayMs });
    this.#bytes += length;
    this.#pass();
  }

  #pass(): void {
    clearTimeout(this.#timer);
    const nowMs = performance.now();
    if (!this.#weather.held && !this.#to.destroyed) this.#passDue(nowMs);
    const isFull = this.#bytes > UNDER_WAY_BYTES_MAX || this.#sentMs - nowMs > BACKLOG_MS_MAX;
    if (isFull) this.#from.pause();
    else this.#from.resume();
  }

  #passDue(nowMs: number): void {
    // A piece that is due waits for those before it.
    const late = this.#pieces.findIndex(({ dueMs }) => dueMs > nowMs);
    for (const { bytes } of this.#pieces.splice(0, late === -1 ? this.#pieces.length : late)) {
      this.#bytes -= bytes?.length ?? 0;
      if (bytes === undefined) this.#to.destroySoon();
      else this.#to.write(bytes);
    }
    const next = this.#pieces[0];
    if (next !== undefined) this.#timer = setTimeout(() => this.#pass(), next.dueMs - nowMs);
  }
}
