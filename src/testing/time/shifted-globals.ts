/**
 * Shifts the clocks that programs read: `Date` and `performance.now()`. It wraps the globals that are there, real or
 * fake, and leaves timers alone.
 */
export class ShiftedGlobals {
  readonly #date = new Shift(
    () => globalThis.Date,
    (date) => Object.assign(globalThis, { Date: date }),
  );
  readonly #performance = new Shift(
    () => globalThis.performance,
    (performance) => Object.assign(globalThis, { performance }),
  );

  /** Moves both clocks. Only `Date` can go back. */
  shift(byMs: number): void {
    this.#date.add(byMs);
    this.shiftMonotonic(byMs);
  }

  shiftMonotonic(byMs: number): void {
    this.#performance.add(Math.max(0, byMs));
  }

  restore(): void {
    this.#date.restore();
    this.#performance.restore();
  }
}

interface Layer<Global> {
  readonly below: Global;
  readonly proxy: Global;
  byMs: number;
}

/** The shift of one global. Fake timers replace it and put it back at any time, so there may be several layers. */
class Shift<Global extends { now(): number }> {
  readonly #get: () => Global;
  readonly #set: (global: Global) => void;
  readonly #layers: Layer<Global>[] = [];

  constructor(get: () => Global, set: (global: Global) => void) {
    this.#get = get;
    this.#set = set;
  }

  add(byMs: number): void {
    const layer = this.#layers.find(({ proxy }) => proxy === this.#get()) ?? this.#addLayer();
    layer.byMs += byMs;
  }

  /** Removes the layers. One that something else has covered stays, without an effect. */
  restore(): void {
    for (const layer of this.#layers.splice(0).reverse()) {
      layer.byMs = 0;
      if (this.#get() === layer.proxy) this.#set(layer.below);
    }
  }

  #addLayer(): Layer<Global> {
    const below = this.#get();
    const now = shiftedNow(below, () => layer.byMs);
    const layer: Layer<Global> = { below, proxy: withNow(below, now), byMs: 0 };
    this.#layers.push(layer);
    this.#set(layer.proxy);
    return layer;
  }
}

/**
 * Returns a `now` that adds to that of a global. A test may take it from the proxy and assign it, or a wrapper of it,
 * to that global. It then calls itself, and the inner call reads the clock that was there first.
 */
function shiftedNow(global: { now(): number }, byMs: () => number): () => number {
  const first = global.now;
  let isReading = false;
  return () => {
    if (isReading) return first.call(global);
    isReading = true;
    try {
      return global.now() + byMs();
    } finally {
      isReading = false;
    }
  };
}

/** Returns `Date` or `performance` with another time. */
function withNow<Global extends object>(global: Global, now: () => number): Global {
  return new Proxy(global, {
    get(target, key) {
      if (key === 'now') return now;
      const member: unknown = Reflect.get(target, key);
      // The methods of `performance` refuse a proxy for `this`.
      return typeof member === 'function' && typeof target === 'object' ? member.bind(target) : member;
    },
    construct: (target, given, kind) =>
      Reflect.construct(target as DateConstructor, given.length === 0 ? [now()] : given, kind),
  });
}
