/* The properties of a lock, beside the two that `lead/checker.ts` checks: no overlap, and rising tokens. */

export const RUNS_ONCE = 'the work of a call runs once at most';
export const SETTLES = 'a call settles only as the manual says';
export const HOLDER_STAYS = 'a live holder keeps the lock';
export const IS_SERVED = 'a caller gets the lock within a bound';
export const IN_ORDER = 'waiters get the lock in their order';
export const IS_RETIRED = 'old periods are retired';
