export { type Claim, claim } from './claim.ts';
export { commit, type Fate, fateOf } from './commit.ts';
export { withIdempotencyKey } from './idempotency-key.ts';
export { type IdempotentEndpointOptions, idempotentEndpoint } from './idempotent/endpoint.ts';
export { InProgressError, KeyReusedError, ResultNotKeptError } from './idempotent/errors.ts';
export type {
  IdempotencyOptions,
  IdempotencySettings,
  IdempotentOutcome,
  IdempotentRun,
} from './idempotent/options.ts';
export { runIdempotent } from './idempotent/run.ts';
export { currentTerm, elect, nextTerm, type Term } from './leader.ts';
export { runOnce } from './run-once.ts';
export { type LogEntry, SharedLog } from './shared-log.ts';
