import { SteleError } from '../../index.ts';

/** Another call with this key is running, or its lease has not ended. Call again later. */
export class InProgressError extends SteleError {
  static override readonly code = 'STELE_IN_PROGRESS';
  readonly code = InProgressError.code;
  override readonly isRetryable = true;
}

/** The key was used for another payload. The handler did not run. */
export class KeyReusedError extends SteleError {
  static override readonly code = 'STELE_KEY_REUSED';
  readonly code = KeyReusedError.code;
}

/** The handler ran in another call, but no register can hold its result. It does not run again. */
export class ResultNotKeptError extends SteleError {
  static override readonly code = 'STELE_RESULT_NOT_KEPT';
  readonly code = ResultNotKeptError.code;
}
