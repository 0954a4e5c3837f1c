import { LRUCache } from 'lru-cache';
import { RefusedError, type RegisterClient, type Registers } from '../../index.ts';
import { untyped } from '../doubles.ts';
import { TIMER_MS_MAX } from '../in-progress.ts';
import { onAbort } from '../lead/tasks.ts';
import type { Settings } from './options.ts';
import { Queue } from './queue.ts';
import { rootOf } from './scope.ts';
import { heldError } from './wait.ts';

/** A lock that is forgotten costs its next caller a search. Its callers in progress only compete like strangers. */
const LOCKS_REMEMBERED = 10_000;
/** The hex digits of the hash that a name has: 128 bits. */
const HASH_DIGITS = 32;

/** The locks that one client has used. */
export class Lines {
  static readonly #all = new WeakMap<Registers, Lines>();
  readonly client: RegisterClient;
  // With `max`, each client would reserve the room for all locks at once.
  readonly #lines = new LRUCache<string, Line>({ maxSize: LOCKS_REMEMBERED, sizeCalculation: () => 1 });
  readonly #session = Array.from(crypto.getRandomValues(new Uint32Array(4)), (bits) => bits.toString(36)).join('');
  #ids = 0;

  static of(registers: Registers): Lines {
    const lines = Lines.#all.get(registers) ?? new Lines(registers);
    Lines.#all.set(registers, lines);
    return lines;
  }

  private constructor(registers: Registers) {
    this.client = untyped(registers) as RegisterClient;
  }

  lineOf({ scope, keepMs }: Settings, hash: string): Line {
    const key = `${hash} ${keepMs}`;
    let line = this.#lines.get(key);
    if (line === undefined) {
      const lock = { registers: this.client, root: rootOf(scope), hash: hash.slice(0, HASH_DIGITS), keepMs };
      line = new Line(this, Queue.first(lock));
      this.#lines.set(key, line);
    }
    return line;
  }

  /** Returns an id that no other ticket has. */
  newId(): string {
    this.#ids += 1;
    return `${this.#session}.${this.#ids}`;
  }
}

/** The calls of one client for one lock. Only the first has a ticket, so the others cost no request. */
export class Line {
  readonly lines: Lines;
  /** Whether the scope has passed its check. */
  isChecked = false;
  #queue: Queue;
  #isBusy = false;
  /** The calls that wait, in the order of their arrival. */
  readonly #waiting = new Set<{ wake(): void; fail(error: unknown): void }>();

  constructor(lines: Lines, queue: Queue) {
    this.lines = lines;
    this.#queue = queue;
  }

  queue(): Queue {
    this.#queue = this.#queue.present();
    return this.#queue;
  }

  /**
   * Makes a call the first. Returns undefined if it is already.
   * @throws LockHeldError once `waitMs` is over, or the reason of the signal.
   */
  enter(settings: Settings): Promise<void> | undefined {
    if (this.#isBusy) return this.#wait(settings);
    this.#isBusy = true;
    return undefined;
  }

  /** Makes the next call the first. */
  leave(): void {
    const [next] = this.#waiting;
    if (next === undefined) this.#isBusy = false;
    else next.wake();
  }

  /** Passes a lasting refusal on to the calls that wait. Otherwise a disposal would wait for each in turn. */
  share(error: unknown): void {
    if (RefusedError.is(error) && !error.isRetryable) for (const { fail } of this.#waiting) fail(error);
  }

  #wait(settings: Settings): Promise<void> {
    const { signal, untilMs } = settings;
    return new Promise((resolve, reject) => {
      const end = (settle: () => void) => {
        this.#waiting.delete(call);
        clearTimeout(timer);
        letGo();
        settle();
      };
      const call = { wake: () => end(resolve), fail: (error: unknown) => end(() => reject(error)) };
      const giveUp = () => call.fail(signal?.aborted ? signal.reason : heldError(settings));
      const letGo = onAbort(signal, giveUp);
      const leftMs = untilMs - performance.now();
      const timer = leftMs > TIMER_MS_MAX ? undefined : setTimeout(giveUp, Math.max(0, Math.ceil(leftMs)));
      this.#waiting.add(call);
      if (leftMs <= 0 || signal?.aborted) giveUp();
    });
  }
}
