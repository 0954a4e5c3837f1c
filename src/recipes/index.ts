export { Cell, type CellOptions, type CellState } from './cell/cell.ts';
export { type Claim, claim } from './claim.ts';
export { commit, type Fate, fateOf } from './commit.ts';
export { drainIdempotency } from './http/drain.ts';
export { fastifyIdempotency } from './http/fastify/plugin.ts';
export { type IdempotentEndpointOptions, idempotentEndpoint } from './http/fetch/endpoint.ts';
export { honoIdempotency } from './http/fetch/hono.ts';
export type { HonoContext } from './http/fetch/hono-context.ts';
export { expressIdempotency } from './http/node/express.ts';
export type { Next as ExpressNext } from './http/node/express-internals.ts';
export { type IdempotentListenerOptions, idempotentListener } from './http/node/listener.ts';
export type { NodeRequest } from './http/node/request.ts';
export type { NodeResponse } from './http/node/response.ts';
export type { HttpIdempotencyOptions } from './http/options.ts';
export { type HttpProblem, problemOf } from './http/problems.ts';
export type { HttpResponse } from './http/responses.ts';
export { idempotentRunOf } from './http/runs.ts';
export { withIdempotencyKey } from './idempotency-key.ts';
export { InProgressError, KeyReusedError, ResultNotKeptError } from './idempotent/errors.ts';
export type {
  IdempotencyOptions,
  IdempotencySettings,
  IdempotentOutcome,
  IdempotentRun,
} from './idempotent/options.ts';
export { runIdempotent } from './idempotent/run.ts';
export { type LeadOptions, lead, type OwnTerm } from './lead/lead.ts';
export { currentTerm, elect, nextTerm, type Term } from './leader.ts';
export { type ListAndWatchItem, type ListAndWatchOptions, listAndWatch } from './list-and-watch/list-and-watch.ts';
export { LockHeldError, LockLostError } from './lock/errors.ts';
export { type HeldLock, type LockOptions, withLock } from './lock/with-lock.ts';
export { runOnce } from './run-once.ts';
export { type LogEntry, SharedLog } from './shared-log.ts';
export { type KeysOutcome, UniqueKeys, type UniqueKeysOptions } from './unique-keys/unique-keys.ts';
