/*
 * Types that exist only so that programs of earlier releases keep compiling. The programs in `test/compatibility/releases/` need each
 * of them.
 */

/** Members that the library always provides. A test double may leave them out, and a caller need not test for them. */
export type Provided<Members> = {
  // Where a mapped member inherits its `?` and its type mentions `void`, the compiler does not add `undefined`.
  // biome-ignore lint/suspicious/noConfusingVoidType: explained above.
  readonly [Name in keyof Partial<Members>]: Members[Name] | (Members[Name] & void);
};
