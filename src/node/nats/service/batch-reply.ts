import { encodeResults, type FrameResult, resultsBytes } from '../../../common/contract/frame.ts';
import { base64Of, parseJsonBytes } from '../../../common/contract/json-bytes.ts';
import { NAME_BYTES_MAX, OP_ID_LENGTH_MAX } from '../../../common/contract/names.ts';
import { type ListResult, type ReadResult, refused, type WriteResult } from '../../../common/contract/outcomes.ts';
import { type Ballot, formatBallot } from '../../../protocol/ballot.ts';
import { ADDED_BYTES_MAX } from '../connection.ts';
import { type Problem, problemOf, problemWithoutValue } from './problems.ts';
import { type Heading, headersOf, resultHeaders, type ServiceReply, terseReply } from './reply.ts';

/** Returns the size of the largest reply that NATS carries at present. Infinite if the client wants no reply. */
export type BytesMax = () => number;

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
function problemOfEntry(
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

/** Builds the reply to a body. Returns undefined if there is no room for it. */
export function envelopeReply(
  results: readonly EntryResult[],
  batch: boolean,
  bytesMax: number,
): ServiceReply | undefined {
  const body = formatEnvelope(results, batch, bytesMax);
  const [only] = results;
  if (body === undefined || batch || only === undefined) return body && { payload: body.payload };
  const problem = problemOfEntry(only, body.detail, bytesMax);
  return { payload: body.payload, headers: resultHeaders(only.result, problem) };
}

/** Builds one outcome for the whole body. */
export function wholeReply(result: WriteResult | ReadResult): ServiceReply {
  const heading = { outcome: result.outcome, ...problemOf(result, undefined) };
  return { ...headedReply(heading), ifTooLarge: () => terseReply(result, undefined) };
}

/**
 * Builds the reply about all entries.
 * @param build returns undefined if not even the outcomes fit.
 */
export function fittingReply(
  build: (bytesMax: number) => ServiceReply | undefined,
  ifNoRoom: 'unknown' | 'unavailable',
  bytesMax: number,
): ServiceReply {
  const reply = build(bytesMax);
  if (reply === undefined) return shrunkReply(ifNoRoom, bytesMax);
  return { ...reply, ifTooLarge: (most) => build(most - ADDED_BYTES_MAX) ?? shrunkReply(ifNoRoom, most) };
}

/** Builds the outcome for all entries when a more detailed message has become too large. */
function shrunkReply(outcome: 'unknown' | 'unavailable', bytesMax: number): ServiceReply {
  const error = `The outcomes of these entries do not fit in the ${bytesMax} bytes that NATS carries, because max_payload was lowered meanwhile. Send the entries again in smaller parts, and writes with the same operation ids.`;
  const ifTooLarge = () => ({ payload: new Uint8Array(0), headers: headersOf({ outcome, code: 413 }) });
  return { ...headedReply({ outcome, code: 413, error }), ifTooLarge };
}

function headedReply(heading: Heading): ServiceReply {
  return { payload: Buffer.from(JSON.stringify(heading)), headers: headersOf(heading) };
}

/** An upper bound for the bytes around the registers of a page, with its headers. */
export const PAGE_AROUND_BYTES = 1_024;

type ListedPage = Exclude<ListResult, { outcome: 'refused' }>;

/** Builds the reply with one page of a list. */
export function pageReply(
  { outcome, registers, after }: ListedPage,
  withValues: boolean,
  bytesMax: number,
): ServiceReply {
  const items = withValues ? withDecisions(registers, bytesMax) : namesOf(registers);
  if (items === undefined)
    return wholeReply(refused(413, `A page does not fit in the ${bytesMax} bytes that NATS carries.`));
  const end = after === undefined ? '' : `,"after":${JSON.stringify(after)}`;
  return { payload: Buffer.from(`{"registers":${items}${end}}`), headers: headersOf({ outcome }) };
}

function namesOf(registers: ListedPage['registers']): string {
  return JSON.stringify(registers.map(({ name }) => ({ register: name })));
}

/** Formats each register like the reply to a read. */
function withDecisions(registers: ListedPage['registers'], bytesMax: number): Buffer | undefined {
  const results = registers.flatMap(({ name: register, decision }) =>
    decision === undefined
      ? []
      : [{ register, result: { outcome: 'decided', decision } as const, opId: undefined, sent: undefined }],
  );
  return formatEnvelope(results, true, bytesMax - PAGE_AROUND_BYTES)?.payload;
}

const NOTHING = new Uint8Array(0);

/**
 * Returns the result of an entry of a frame.
 * @param given the operation id in the entry.
 */
export function frameResultOf(
  result: WriteResult | ReadResult,
  opId: string | undefined,
  given: string | undefined,
  ballots: BallotTexts,
): FrameResult {
  const { outcome } = result;
  const problem = problemOf(result, opId);
  const code = problem?.code ?? 0;
  if (!('decision' in result)) return { outcome, code, ballot: '', winner: '', body: bytesOf(problem?.error) };
  const { ballot, proposal } = result.decision;
  return {
    outcome,
    code,
    ballot: ballots.textOf(ballot),
    winner: proposal.opId === given ? '' : proposal.opId,
    body: outcome === 'won' ? NOTHING : proposal.value,
  };
}

function bytesOf(sentence: string | undefined): Uint8Array {
  return sentence === undefined ? NOTHING : Buffer.from(sentence);
}

/** Formats ballots. Entries that are written together mostly have the same one. */
export class BallotTexts {
  #ballot: Ballot | undefined;
  #text = '';

  textOf(ballot: Ballot): string {
    if (ballot !== this.#ballot) this.#text = formatBallot(ballot);
    this.#ballot = ballot;
    return this.#text;
  }
}

/**
 * Builds the reply to a frame, and leaves out bodies that do not fit. Returns undefined if it does not fit without any.
 */
export function frameReply(results: readonly FrameResult[], bytesMax: number): ServiceReply | undefined {
  if (resultsBytes(results) <= bytesMax) return { payload: encodeResults(results) };
  const bare = results.map(withoutBody);
  let room = bytesMax - resultsBytes(bare);
  if (room < 0) return undefined;
  const fitting = results.map((result, index) => {
    if (result.body.length > room) return bare[index] ?? result;
    room -= result.body.length;
    return result;
  });
  return { payload: encodeResults(fitting) };
}

function withoutBody(result: FrameResult): FrameResult {
  const isValue = result.outcome === 'lost' || result.outcome === 'decided';
  return { ...result, body: NOTHING, code: isValue ? 413 : result.code };
}
