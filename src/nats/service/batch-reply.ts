import { parseJsonBytes } from '../../contract/json-bytes.ts';
import { NAME_BYTES_MAX, OP_ID_LENGTH_MAX } from '../../contract/names.ts';
import type { ReadResult, WriteResult } from '../../contract/outcomes.ts';
import { formatBallot } from '../../protocol/ballot.ts';
import { base64Of } from './batch-fields.ts';
import { type Problem, problemOf, problemWithoutValue } from './reply.ts';

/** The result of one entry of an envelope. */
export interface EntryResult {
  /** The register as the entry named it, even if that is no valid name. */
  readonly register: unknown;
  readonly result: WriteResult | ReadResult;
  readonly opId: string | undefined;
  /** The JSON text and the bytes of the entry's value. A value that won is not examined again. */
  readonly sent: { readonly bytes: Uint8Array; readonly text: string } | undefined;
}

/** The parts of a result that a reply contains. A reply that would be too large contains fewer. */
export type Detail = 'all' | 'no value' | 'no sentence';

export interface Body {
  readonly payload: Buffer;
  /** The parts that the reply has about every entry. */
  readonly detail: Detail;
}

const OMITTED = 'The value does not fit in this reply. Read this register alone, on its own subject.';
/** An upper bound for the headers of a reply whose payload is a value. */
const VALUE_HEADERS_BYTES_MAX = 1_024;
/**
 * An upper bound for the headers of a reply to a single entry, which may contain a long sentence. The reply
 * to a batch has no headers.
 */
const ENTRY_HEADERS_BYTES_MAX = 2_048;

/** Returns the most bytes that the body of a reply may have in a message of `bytesMax`. */
export function bodyBytesMax(batch: boolean, bytesMax: number): number {
  return batch ? bytesMax : bytesMax - ENTRY_HEADERS_BYTES_MAX;
}

/**
 * Builds the body of a reply for a message of `bytesMax`. If it does not fit, values are left out, the
 * largest first, and the body says so. If that is not enough, the sentences are left out too. Outcomes and
 * codes always stay.
 * @param batch whether the body is an array.
 * @returns undefined if even the shortest body does not fit.
 */
export function formatEnvelope(results: readonly EntryResult[], batch: boolean, bytesMax: number): Body | undefined {
  const room = bodyBytesMax(batch, bytesMax);
  const format = (detail: Detail) => (result: EntryResult) => formatEntry(result, detail, bytesMax);
  const texts = results.map(format('all'));
  const whole = join(texts, batch);
  if (whole.length <= room) return { payload: whole, detail: 'all' };
  const sizes = texts.map((text) => Buffer.byteLength(text));
  let bytes = whole.length;
  const largestFirst = sizes.map((_, index) => index).sort((a, b) => (sizes[b] ?? 0) - (sizes[a] ?? 0));
  for (const index of largestFirst) {
    const entry = results[index];
    if (bytes <= room || entry === undefined || !('decision' in entry.result)) continue;
    const text = format('no value')(entry);
    texts[index] = text;
    bytes += Buffer.byteLength(text) - (sizes[index] ?? 0);
  }
  if (bytes <= room) return { payload: join(texts, batch), detail: 'no value' };
  const least = join(results.map(format('no sentence')), batch);
  return least.length <= room ? { payload: least, detail: 'no sentence' } : undefined;
}

/**
 * Returns an upper bound for the body of a reply without values and sentences, whatever the outcomes of the
 * entries are.
 */
export function leastReplyBytes(entries: readonly Pick<EntryResult, 'register' | 'opId'>[]): number {
  return entries.reduce((sum, entry) => sum + leastEntryBytes(entry), BRACKETS_BYTES);
}

function leastEntryBytes({ register, opId }: Pick<EntryResult, 'register' | 'opId'>): number {
  const opIdBytes = opId === undefined ? OP_ID_LENGTH_MAX : Buffer.byteLength(JSON.stringify(opId));
  return ENTRY_BYTES_MAX + opIdBytes + (isShown(register) ? Buffer.byteLength(JSON.stringify(register)) : 0);
}

const BRACKETS_BYTES = 2;
/** An upper bound for everything but the names of the register and of the operation, with a comma. */
const ENTRY_BYTES_MAX =
  '{"register":,"outcome":"unavailable","code":504,"valueOmitted":true,"ballot":"//","winner":"","opId":""},'.length +
  // A ballot has two numbers of 15 digits and the id of a member. Each character of an operation id may need
  // an escape.
  (15 + 32 + 15) +
  2 * OP_ID_LENGTH_MAX;

function join(texts: readonly string[], batch: boolean): Buffer {
  return Buffer.from(batch ? `[${texts.join(',')}]` : texts.join());
}

function formatEntry({ register, result, opId, sent }: EntryResult, detail: Detail, bytesMax: number): string {
  let text = '{';
  if (isShown(register)) {
    // Valid names contain nothing that needs an escape.
    text += `"register":${result.outcome === 'refused' ? JSON.stringify(register) : `"${register}"`},`;
  }
  text += `"outcome":"${result.outcome}"`;
  const { code, error } = problemOfEntry({ result, opId }, detail, bytesMax) ?? {};
  if (code !== undefined) text += `,"code":${code}`;
  if ('decision' in result) {
    const { ballot, proposal } = result.decision;
    text += detail === 'all' ? formatValue(proposal.value, sent) : ',"valueOmitted":true';
    text += `,"ballot":"${formatBallot(ballot)}","winner":${JSON.stringify(proposal.opId)}`;
  }
  if (opId !== undefined) text += `,"opId":${JSON.stringify(opId)}`;
  if (error !== undefined && detail !== 'no sentence') text += `,"error":${JSON.stringify(error)}`;
  return `${text}}`;
}

function isShown(register: unknown): register is string {
  return typeof register === 'string' && register.length <= NAME_BYTES_MAX;
}

/** Returns the parts of a result that fit, as an object for JSON. */
export function problemOfEntry(
  { result, opId }: Pick<EntryResult, 'result' | 'opId'>,
  detail: Detail,
  bytesMax: number,
): Partial<Problem> | undefined {
  const problem = problemOf(result, opId);
  if (detail === 'all' || !('decision' in result)) return problem;
  const { length } = result.decision.proposal.value;
  // The subject form could not carry this value either, so a separate read would not help.
  if (length + VALUE_HEADERS_BYTES_MAX > bytesMax) return problemWithoutValue(result.outcome, length, bytesMax);
  return { ...problem, error: OMITTED };
}

/** Inserts JSON text unchanged, so that clients receive it exactly as it was written. */
function formatValue(bytes: Uint8Array, sent: EntryResult['sent']): string {
  const text = bytes === sent?.bytes ? sent.text : parseJsonBytes(bytes)?.text;
  return text === undefined ? `,"base64":"${base64Of(bytes)}"` : `,"value":${text}`;
}
