import type { WatchedDecision, WatchGap } from './outcomes.ts';

/* Exists only so that programs of earlier releases keep compiling, like `earlier-types.ts`. */

/** A `WatchGap` in the loop of a watch. It also passes for a `WatchedDecision`, for loops that never test `type`. */
export type UnnoticedGap = GapWithoutFields & WatchedDecision<never, Unchecked>;

/** The compiler compares two instances of one interface by their type arguments, and this one matches every other. */
// biome-ignore lint/suspicious/noExplicitAny: no other type does that.
type Unchecked = any;

interface GapWithoutFields extends WatchGap {
  readonly name: never;
  readonly value: never;
  readonly bytes: never;
  readonly ballot: never;
  readonly winner: never;
  readonly opId: never;
}
