import { divert } from '../divert.ts';

export type Listener = ((...args: unknown[]) => unknown) & { readonly listener?: Listener };

export interface Emitter {
  emit(event: string, ...args: unknown[]): boolean;
  on(event: 'newListener', listener: (event: string, added: Listener) => void): unknown;
  off: Emitter['on'];
  rawListeners(event: string): Listener[];
}

/** The events by which an emitter reports its end, and the flags that then change. The last event is the final one. */
export interface Signs {
  readonly events: readonly string[];
  readonly flags: readonly string[];
}

/** The code of one request that is not to see those signs yet. */
export interface Audience {
  readonly isOver: boolean;
  /** Whether the running code is to find the flags unchanged. */
  readonly isRunning: boolean;
  noteAdded(listener: Listener, emitter: Emitter): void;
  noteCalled(listener: Listener): void;
  hidesFrom(listener: Listener, emitter: Emitter): boolean;
}

/** An event that has happened, with the listeners that know of it. */
interface HeldEvent {
  readonly event: string;
  readonly args: unknown[];
  readonly called: Listener[];
}

const CONNECTED = { closed: false, _closed: false, destroyed: false, aborted: false, writable: true, readable: true };

/** Postpones the signs of an emitter's end for some audiences. It wraps `emit` once, however many there are. */
export class EventFilter {
  readonly audiences = new Set<Audience>();
  readonly #emitter: Emitter;
  readonly #signs: Signs;
  readonly #emit: Emitter['emit'];
  #held: Map<string, HeldEvent> | undefined;

  constructor(emitter: Emitter, signs: Signs, hasEnded: boolean) {
    this.#emitter = emitter;
    this.#signs = signs;
    this.#emit = emitter.emit;
    emitter.on('newListener', this.#onNewListener);
    emitter.emit = this.#filter;
    const final = signs.events.at(-1) ?? 'close';
    if (hasEnded) this.#hold({ event: final, args: [], called: emitter.rawListeners(final) });
  }

  /** Whether a listener has missed an event. */
  get isWithholding(): boolean {
    const isMissed = ({ event, called }: HeldEvent) =>
      this.#emitter.rawListeners(event).some((raw) => !called.includes(raw));
    return [...(this.#held?.values() ?? [])].some(isMissed);
  }

  /** Calls the listeners that have missed an event, unless it is still hidden from them. */
  flush(): void {
    for (const held of this.#held?.values() ?? []) this.#deliver(held);
  }

  /** Restores the emitter. Returns false if the filter is in use, or if another wrapper still calls it. */
  remove(): boolean {
    const emitter = this.#emitter;
    if (this.audiences.size > 0 || emitter.emit !== this.#filter) return false;
    emitter.off('newListener', this.#onNewListener);
    Reflect.deleteProperty(emitter, 'emit');
    if (emitter.emit !== this.#emit) emitter.emit = this.#emit;
    return true;
  }

  readonly #onNewListener = (event: string, listener: Listener): void => {
    if (this.#signs.events.includes(event)) for (const one of this.audiences) one.noteAdded(listener, this.#emitter);
  };

  readonly #filter: Emitter['emit'] = (event, ...args) => {
    if (this.#signs.events.includes(event)) {
      if (this.#some(({ isOver }) => !isOver)) {
        this.#deliver(this.#hold({ event, args, called: [] }));
        return true;
      }
      for (const raw of this.#emitter.rawListeners(event)) this.#noteCalled(raw);
    }
    return this.#emit.call(this.#emitter, event, ...args);
  };

  #hold(held: HeldEvent): HeldEvent {
    if (this.#held === undefined) {
      divert(this.#emitter, this.#signs.flags, (access) =>
        access === 'use' && this.#some(({ isRunning }) => isRunning) ? CONNECTED : undefined,
      );
    }
    this.#held ??= new Map();
    this.#held.set(held.event, held);
    return held;
  }

  #deliver({ event, args, called }: HeldEvent): void {
    const emitter = this.#emitter;
    const isHidden = (raw: Listener) => this.#some((one) => one.hidesFrom(raw.listener ?? raw, emitter));
    const due = emitter.rawListeners(event).filter((raw) => !called.includes(raw) && !isHidden(raw));
    called.push(...due);
    for (const raw of due) {
      this.#noteCalled(raw);
      raw.apply(emitter, args);
    }
  }

  #noteCalled(raw: Listener): void {
    for (const audience of this.audiences) audience.noteCalled(raw.listener ?? raw);
  }

  #some(holds: (audience: Audience) => boolean): boolean {
    for (const audience of this.audiences) if (holds(audience)) return true;
    return false;
  }
}
