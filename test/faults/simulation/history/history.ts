/*
 * What clients saw, and nothing of how it came about: this folder knows none of the code under test. Instants are places
 * in one total order of everything that clients did and saw, so no two are equal.
 */

/** What a write asked for, or what a register was seen to hold. Values are text here, to be compared and printed. */
export interface Seen {
  readonly opId: string;
  readonly value: string;
}

export type WriteOutcome = 'won' | 'lost' | 'unknown' | 'refused';
export type ReadOutcome = 'decided' | 'empty' | 'unavailable' | 'refused';

interface CallBase {
  readonly id: number;
  readonly client: string;
  /** Which member was asked. */
  readonly member: string;
  readonly register: string;
  readonly invokedAt: number;
  /** Undefined while nothing came back. */
  returnedAt?: number;
  /** The register's value, where the answer carried one. */
  seen?: Seen;
  /** Set if the answer said that the name is retired. */
  isRetired?: true;
}

/** One request for a write. A retry is a call of its own with the same proposal. */
export interface WriteCall extends CallBase {
  readonly kind: 'write';
  readonly proposal: Seen;
  outcome?: WriteOutcome;
}

export interface ReadCall extends CallBase {
  readonly kind: 'read';
  outcome?: ReadOutcome;
}

export type Call = WriteCall | ReadCall;

/** A decision that a member published. */
export interface Publication {
  readonly at: number;
  readonly member: string;
  readonly register: string;
  readonly decision: Seen;
}

/** A list of all registers that came to its end. */
export interface Listing {
  readonly client: string;
  /** When its first page was asked for. */
  readonly invokedAt: number;
  readonly returnedAt: number;
  readonly registers: ReadonlySet<string>;
}

/** A rule of retirement. Times are in milliseconds since 1970. */
export type Rule =
  | { readonly kind: 'name'; readonly name: string }
  | { readonly kind: 'number'; readonly name: string; readonly stem: string; readonly before: number }
  /** A mark is strict unless it says otherwise. */
  | { readonly kind: 'time'; readonly name: string; readonly before: number; readonly isStrict?: boolean }
  | { readonly kind: 'keep'; readonly name: string; readonly keepMs: number | null };

/** One request of an operator to retire names. */
export interface RetireCall {
  readonly rule: Rule;
  readonly invokedAt: number;
  returnedAt?: number;
  outcome?: 'retired' | 'unknown' | 'refused';
}

export interface History {
  readonly calls: readonly Call[];
  readonly publications: readonly Publication[];
  readonly listings?: readonly Listing[];
  readonly retirements?: readonly RetireCall[];
}

/** A property that does not hold, and where. */
export interface Violation {
  readonly property: string;
  readonly register: string | null;
  readonly detail: string;
}

export function isSame(a: Seen, b: Seen): boolean {
  return a.opId === b.opId && a.value === b.value;
}

export function formatSeen({ opId, value }: Seen): string {
  return `${opId}=${JSON.stringify(value.length > 200 ? `${value.slice(0, 20)}… (${value.length})` : value)}`;
}

export function formatCall(call: Call): string {
  const what = call.kind === 'write' ? `write ${formatSeen(call.proposal)}` : 'read';
  const saw = call.seen === undefined ? '' : ` ${formatSeen(call.seen)}`;
  return `#${call.id} ${call.client} at ${call.member}: ${what} [${call.invokedAt}, ${call.returnedAt ?? '…'}] ${call.outcome ?? 'no answer'}${call.isRetired ? ' (retired)' : ''}${saw}`;
}
