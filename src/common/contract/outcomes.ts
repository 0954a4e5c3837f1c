import type { Decision, Proposal } from '../../protocol/register.ts';
import type { MemberStatus } from './status.ts';

/** Nothing was started. `code` is as in HTTP (400, 410, 413, 429 or 503), and `error` says what was wrong and what to do. */
export interface Refused {
  readonly outcome: 'refused';
  readonly code: number;
  readonly error: string;
}

/** The outcome of a write. */
export type WriteResult =
  /** This operation's value is the register's value. */
  | { readonly outcome: 'won'; readonly decision: Decision }
  /** Another operation's value is the register's value. */
  | { readonly outcome: 'lost'; readonly decision: Decision }
  /** No quorum answered in time: it may yet take effect. The same write with the same operation id settles it. */
  | { readonly outcome: 'unknown' }
  | Refused;

/** The outcome of a read. */
export type ReadResult =
  | { readonly outcome: 'decided'; readonly decision: Decision }
  /** No value had been written when the read began. */
  | { readonly outcome: 'empty' }
  /**
   * No quorum answered in time. `heldBytes` is the size of the value that the member holds, if that is too large for
   * a message between members: then nobody can find out whether it was chosen.
   */
  | { readonly outcome: 'unavailable'; readonly heldBytes?: number }
  | Refused;

/** The outcomes of operations that ran out of time at a member that hears a majority. Their errors say so. */
export const SLOW_WRITE: WriteResult = { outcome: 'unknown' };
export const SLOW_READ: ReadResult = { outcome: 'unavailable' };

/** A request for one page of the registers that match a pattern. */
export interface ListRequest {
  readonly pattern: string;
  /** Whether to include the decisions. */
  readonly withValues: boolean;
  /** The name to continue after, or the `after` of the previous page. Undefined or empty for the beginning. */
  readonly after?: string | undefined;
  /** The most registers in the page. */
  readonly limit?: number | undefined;
  /** The approximate size of the page. It has at least one register, however large. */
  readonly bytesMax: number;
}

/** A register of a list, with its decision if values were asked for. */
export interface Listed {
  readonly name: string;
  readonly decision: Decision | undefined;
}

/** The outcome of a request for a page of a list. */
export type ListResult =
  /** `after` asks for the next page; undefined at the end. */
  { readonly outcome: 'listed'; readonly registers: readonly Listed[]; readonly after: string | undefined } | Refused;

/** A result with a value. */
export type Known = Extract<WriteResult | ReadResult, { readonly decision: Decision }>;

/** The outcome of one operation of a request. `code` is that of a refusal. */
export interface Answered {
  readonly outcome: string;
  readonly code?: number;
}

/**
 * The part of a member that the service needs. The service passes only valid names and operation ids. The
 * member answers with one call of `done`, now or later, and `done` never throws. If the member throws before
 * it answers, the outcome counts as unknown.
 */
export interface MemberApi {
  /** @param isPatient whether nobody waits for the answer, so that the write is not refused for the time that it has waited. */
  write(name: string, proposal: Proposal, done: (result: WriteResult) => void, isPatient?: boolean): void;
  read(name: string, done: (result: ReadResult) => void): void;
  /** Rejects only if the member cannot go on. */
  list(request: ListRequest): Promise<ListResult>;
  status(): MemberStatus;
  /** Whether a new write would only be put into the member's queue. */
  readonly isQueueing?: boolean;
  /**
   * Puts a write into that queue before it is parsed, which spares a flooded member most of the work of a refusal.
   * @param goOn must refuse it with 429 if told so, and otherwise call `write` at once or not at all. Never throws.
   * @returns false if the write need not wait. Then `goOn` is not called.
   */
  enqueue?(name: string, bytes: number, goOn: (isRefused: boolean) => void): boolean;
}

export function refused(code: number, error: string): Refused {
  return { outcome: 'refused', code, error };
}
