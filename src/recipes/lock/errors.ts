import { SteleError } from '../../index.ts';

/** Another call has the lock, or is ahead in its queue, and `waitMs` is over. The work did not run. */
export class LockHeldError extends SteleError {
  static override readonly code = 'STELE_LOCK_HELD';
  readonly code = LockHeldError.code;
  override readonly isRetryable = true;
}

/** The lease of a lock ended while its work ran, so the work of another call may have begun. */
export class LockLostError extends SteleError {
  static override readonly code = 'STELE_LOCK_LOST';
  readonly code = LockLostError.code;
}
