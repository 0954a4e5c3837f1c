import * as z from 'zod/mini';
import type { MemberId } from '../../protocol/ballot.ts';
import type { MemberState } from '../events.ts';
import type { RecordedEvent, RecordedMessage } from './recording.ts';

/*
 * The page asks all members to report the events of some registers. They do so for a few seconds, and continue only
 * if they are asked again.
 */

/** The bounds of a live recording. */
export const TRACE_LIMITS = {
  /** The number of new registers that a member reports in a second. */
  traceRegistersPerSecondMax: 8,
  /** The number of events that a live recording keeps. Older ones are dropped. */
  traceEventsMax: 20_000,
  /** The number of browsers that one page serves at a time. */
  pageClientsMax: 16,
} as const;

/** The time for which members report after a request. */
export const WATCH_LEASE_MS = 5_000;
/** The interval of these reports. */
export const REPORT_DELAY_MS = 100;

export const WATCH = z.object({
  /**
   * One of this number of registers is reported. It is a power of two, so that a smaller sample is part of a larger
   * one.
   */
  oneIn: z.int().check(z.positive()),
});
export type TraceRequest = z.infer<typeof WATCH>;

/** An observation of a member. Both ends report a message, and the page combines them. */
export type Sample =
  | { readonly atMs: number; readonly type: 'out'; readonly to: readonly MemberId[]; readonly message: RecordedMessage }
  | { readonly atMs: number; readonly type: 'in'; readonly from: MemberId; readonly message: RecordedMessage }
  | Extract<RecordedEvent, { type: 'saved' | 'learned' | 'chosen' | 'called' | 'returned' }>;

/** A report of a member, with the times of its own clock. */
export interface Report {
  readonly member: MemberId;
  readonly members: readonly MemberId[];
  readonly epoch: number;
  readonly state: MemberState;
  readonly takesWrites: boolean;
  /** See `MemberStatus`. */
  readonly oneRoundTrip?: boolean | undefined;
  /** See `Readiness.hasQuorum`. Absent from members of earlier releases. */
  readonly hasQuorum?: boolean | undefined;
  /** Whether `behindCommits` covers every peer that is up. False if absent. */
  readonly isLagKnown?: boolean | undefined;
  /** The time of the report. Everything that was sampled before is in this report, or in an earlier one. */
  readonly atMs: number;
  /** Totals since the start of the member, or since its store was created. */
  readonly totals: Totals;
  readonly samples: readonly Sample[];
}

export interface Totals {
  readonly writes: number;
  readonly reads: number;
  readonly commits: number;
  readonly registers: number;
  readonly behindCommits: number;
}

/** Returns whether a register is in the sample, which has one of `oneIn` names. All members come to the same result. */
export function isSampled(register: string, oneIn: number): boolean {
  if (oneIn === 1) return true;
  // FNV-1a.
  let hash = 0x811c9dc5;
  for (let at = 0; at < register.length; at += 1) hash = Math.imul(hash ^ register.charCodeAt(at), 0x01000193);
  return ((hash ^ (hash >>> 15)) >>> 0) % oneIn === 0;
}

/** Returns the time of day in milliseconds with fractions, which processes of one machine share. */
export function sharedNow(): number {
  return performance.timeOrigin + performance.now();
}
