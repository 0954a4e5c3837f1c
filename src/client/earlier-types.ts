import type { WatchedDecision, WatchGap } from './outcomes.ts';

/*
 * Types that exist only so that programs of earlier releases keep compiling. The programs in `test/releases/` need each
 * of them.
 */

/** Members that the library always provides. A test double may leave them out, and a caller need not test for them. */
export type Provided<Members> = {
  // Where a mapped member inherits its `?` and its type mentions `void`, the compiler does not add `undefined`.
  // biome-ignore lint/suspicious/noConfusingVoidType: explained above.
  readonly [Name in keyof Partial<Members>]: Members[Name] | (Members[Name] & void);
};

/** A `WatchGap` in the loop of a watch. It also passes for a `WatchedDecision`, for loops that never test `type`. */
export type UnnoticedGap = GapWithoutFields & WatchedDecision<never, Unchecked>;

/** The `type` of a `WatchedDecision`: `decided`, except as a part of `UnnoticedGap`. */
export type TypeOf<Kind> = unknown extends Kind ? 'gap' : 'decided';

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
