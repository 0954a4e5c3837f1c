import type { Msg } from 'nats';
import { headerBytesOf } from '../../../common/contract/headers.ts';
import type { Proposal } from '../../../protocol/register.ts';

/*
 * Trace context (https://www.w3.org/TR/trace-context/): the headers `traceparent` and `tracestate` of a write are
 * passed on with its decision. They travel beside the proposal, because neither the protocol nor the store needs
 * them.
 */

const PARENT = /\r\ntraceparent:[ \t]*([^\r]*?)[ \t]*\r\n/i;
/** The header is ignored if it has capitals, the version ff or an id of zeros, as the standard demands. */
const PARENT_VALUE = /^(?!ff)[\da-f]{2}-(?!0{32})[\da-f]{32}-(?!0{16})[\da-f]{16}-[\da-f]{2}$/;
const STATE = /\r\ntracestate:[ \t]*([\x20-\x7e]{1,512})(?=\r\n)/i;
/** The length of the shortest headers with a trace. Most requests have less: an operation id, or nothing. */
const HEADER_BYTES_MIN = `NATS/1.0\r\ntraceparent:${'-'.repeat(55)}\r\n\r\n`.length;

/** Remembers the trace of a proposal for as long as the proposal is in memory. */
const linesOfTraces = new WeakMap<Proposal, string>();

/** Returns the header lines of the trace that a request belongs to; undefined if it has none that is well-formed. */
export function traceIn(request: Msg): string | undefined {
  const bytes = headerBytesOf(request);
  if (bytes === undefined || bytes.length < HEADER_BYTES_MIN) return undefined;
  return traceAmong(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1'));
}

/** Returns the lines of the trace among header lines. A line break precedes and ends each of those. */
export function traceAmong(text: string): string | undefined {
  const parent = PARENT.exec(text)?.[1];
  if (parent === undefined || !PARENT_VALUE.test(parent)) return undefined;
  const state = STATE.exec(text)?.[1];
  return `traceparent: ${parent}\r\n${state === undefined ? '' : `tracestate: ${state}\r\n`}`;
}

/** Returns the header lines to publish with the decision for a proposal. They are empty if it has no trace here. */
export function traceOf(proposal: Proposal): string {
  return linesOfTraces.get(proposal) ?? '';
}

/** Records the trace of a proposal, as `traceIn` returned it. */
export function setTrace(proposal: Proposal, lines: string): void {
  linesOfTraces.set(proposal, lines);
}
