import type { Settings as AllSettings } from '../settings.ts';

/** The settings that every release has had. */
type Lasting =
  | 'valueBytesMax'
  | 'pendingOperationsMax'
  | 'pendingBytesMax'
  | 'operationTimeoutMs'
  | 'phaseTimeoutMs'
  | 'newsDelayMs'
  | 'readGraceMs'
  | 'backoffMinMs'
  | 'backoffMaxMs'
  | 'batchRegistersMax'
  | 'batchBytesMax'
  | 'batchesInFlightMax'
  | 'openingsInFlightMax'
  | 'fullBatchesInFlightMax'
  | 'gatherDelayMs'
  | 'acceptorQueueMax'
  | 'heartbeatMs'
  | 'peerSilentMs'
  | 'drainTimeoutMs'
  | 'decisionsBytesMax';

/**
 * The settings that some release lacked. A whole `Settings` object of that release leaves them out, and a program of
 * another release computes with them, so they are optional and yet never `undefined`. `createNode` checks their values.
 */
// biome-ignore lint/suspicious/noExplicitAny: an optional member of the type number could not be computed with.
type Changing = { readonly [Name in keyof Omit<AllSettings, Lasting>]?: any };

/** The settings of a member, all whole numbers: see `docs/SETTINGS.md`. */
export interface Settings extends Pick<AllSettings, Lasting>, Changing {}
