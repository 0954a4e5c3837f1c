import { BadInputError, RefusedError } from '../../contract/errors.ts';
import {
  decodeEntries,
  type FrameEntry,
  type FrameResult,
  frameEntriesMax,
  frameVersionOf,
} from '../../contract/frame.ts';
import { bytesOfBase64, decodeUtf8 } from '../../contract/json-bytes.ts';
import { OP_ID_LENGTH_MAX } from '../../contract/names.ts';
import { type ListRequest, type ListResult, refused } from '../../contract/outcomes.ts';
import { assertNoMisspelt, isKnownField, memberSlices, shownField, type Verb } from './batch-fields.ts';
import {
  BallotTexts,
  bodyBytesMax,
  type EntryResult,
  envelopeReply,
  fittingReply,
  frameReply,
  frameResultOf,
  leastReplyBytes,
  PAGE_AROUND_BYTES,
  pageReply,
  wholeReply,
} from './batch-reply.ts';
import type { OnEntry, Operations, WriteRequest } from './operations.ts';
import { bareReply, type SendReply } from './reply.ts';

/** Handles `register.batch.write.<scope>`, whose body is a frame or an envelope. */
export function writeByBatch(operations: Operations, payload: Uint8Array, bytesMax: BytesMax, answer: SendReply): void {
  if (frameVersionOf(payload) === undefined) writeByEnvelope(operations, payload, bytesMax, answer);
  else answerFrame(payload, bytesMax, 'unknown', answer, (entries, done) => operations.writeEach(entries, done));
}

/** Handles `register.batch.read.<scope>`, whose body is a frame or an envelope. */
export function readByBatch(operations: Operations, payload: Uint8Array, bytesMax: BytesMax, answer: SendReply): void {
  if (frameVersionOf(payload) === undefined) readByEnvelope(operations, payload, bytesMax, answer);
  else answerFrame(payload, bytesMax, 'unavailable', answer, (entries, done) => operations.readEach(entries, done));
}

/** Handles `register.write`. Each entry is an operation of its own, and a refused one does not affect the others. */
export function writeByEnvelope(
  operations: Operations,
  payload: Uint8Array,
  bytesMax: BytesMax,
  answer: SendReply,
): void {
  answerEnvelope(payload, bytesMax, 'unknown', answer, (entry, settle) => {
    const request = writeRequestOf(entry);
    const text = valueTextOf(entry);
    const sent = text === undefined ? undefined : { bytes: request.value, text };
    operations.write(request, (result, opId) => settle({ register: request.name, result, opId, sent }));
  });
}

/** Handles `register.read`, which may ask for a page of a list instead of registers by name. */
export function readByEnvelope(
  operations: Operations,
  payload: Uint8Array,
  bytesMax: BytesMax,
  answer: SendReply,
): void {
  const given = givenIn(payload);
  if (given !== undefined) {
    void list(operations, given, bytesMax, answer);
    return;
  }
  answerEnvelope(payload, bytesMax, 'unavailable', answer, (entry, settle) => {
    const { register } = fieldsOf(entry, 'read');
    operations.read(register, (result) => settle({ register, result, opId: undefined, sent: undefined }));
  });
}

/** Returns the size of the largest reply that NATS carries at present. Infinite if the client wants no reply. */
type BytesMax = () => number;

/**
 * Runs each entry of a frame, and answers when all are done.
 * @param ifNoRoom the outcome to report if NATS carries less than when the entries were started, as for the envelope.
 */
function answerFrame(
  payload: Uint8Array,
  bytesMax: BytesMax,
  ifNoRoom: 'unknown' | 'unavailable',
  answer: SendReply,
  carryOut: (entries: readonly FrameEntry[], done: OnEntry) => void,
): void {
  const entries = entriesOf(payload, bytesMax(), answer);
  if (entries === undefined) return;
  const results: (FrameResult | undefined)[] = new Array(entries.length).fill(undefined);
  const ballots = new BallotTexts();
  let left = entries.length;
  const reply = () => fittingReply((room) => frameReply(results as FrameResult[], room), ifNoRoom, bytesMax());
  if (left === 0) answer(reply, []);
  carryOut(entries, (index, result, opId) => {
    if (results[index] !== undefined) return;
    results[index] = frameResultOf(result, opId, entries[index]?.opId, ballots);
    left -= 1;
    if (left === 0) answer(reply, results as FrameResult[]);
  });
}

/** Returns the entries of a valid request. Refuses any other, with the reason. */
function entriesOf(payload: Uint8Array, bytesMax: number, answer: SendReply): readonly FrameEntry[] | undefined {
  const refuse = (code: number, why: string) => {
    const refusal = refused(code, why);
    answer(() => bareReply(refusal, undefined), [refusal]);
  };
  try {
    // The values are views of the frame, and the payload is a view of everything that arrived with it. A copy frees
    // that.
    const entries = decodeEntries(new Uint8Array(payload));
    const fitting = frameEntriesMax(bytesMax);
    if (entries.length <= fitting) return entries;
    refuse(
      413,
      `The outcomes of ${entries.length} entries might not fit in one reply. Nothing was started. Send them in parts of ${fitting} or fewer, or raise max_payload of the NATS servers, which is ${bytesMax}.`,
    );
  } catch (error) {
    if (!(error instanceof BadInputError)) throw error;
    refuse(400, `${error.message} Nothing was started.`);
  }
  return undefined;
}

/**
 * Runs each entry of an envelope, and answers when all are done.
 * @param ifNoRoom the outcome to report if the results no longer fit, because NATS carries less than when the entries
 * were started.
 */
function answerEnvelope(
  payload: Uint8Array,
  bytesMax: BytesMax,
  ifNoRoom: 'unknown' | 'unavailable',
  answer: SendReply,
  carryOut: (entry: Entry, settle: (result: EntryResult) => void) => void,
): void {
  let envelope: Envelope;
  try {
    envelope = parseEnvelope(payload);
    assertRoom(envelope, bytesMax());
  } catch (error) {
    const refusal = refusalOf(error);
    answer(() => wholeReply(refusal), [refusal]);
    return;
  }
  const { batch, entries } = envelope;
  const results: EntryResult[] = new Array(entries.length);
  let left = entries.length;
  const reply = () => fittingReply((room) => envelopeReply(results, batch, room), ifNoRoom, bytesMax());
  if (left === 0) answer(reply, []);
  entries.forEach((entry, index) => {
    const settle = (result: EntryResult) => {
      results[index] = result;
      left -= 1;
      if (left > 0) return;
      answer(
        reply,
        results.map(({ result }) => result),
      );
    };
    try {
      carryOut(entry, settle);
    } catch (error) {
      settle({ register: fieldIn(entry, 'register'), result: refusalOf(error), opId: undefined, sent: undefined });
    }
  });
}

/**
 * Checks that the results will fit in one reply. Otherwise the outcomes could not be reported.
 * @throws RefusedError if they might not.
 */
function assertRoom({ batch, entries }: Envelope, bytesMax: number): void {
  const needed = leastReplyBytes(
    entries.map((entry) => ({ register: fieldIn(entry, 'register'), opId: opIdShown(entry) })),
  );
  const room = bodyBytesMax(batch, bytesMax);
  if (needed <= room) return;
  const fitting = Math.max(1, Math.floor((room * entries.length) / needed));
  const next = fitting < entries.length ? `Send it in parts of ${fitting} or fewer, or raise` : 'Raise';
  throw new RefusedError(
    413,
    `The reply for ${entries.length} entries may take ${needed} bytes even without values, but NATS leaves room for ${room} (max_payload is ${bytesMax}). Nothing was started. ${next} max_payload of the NATS servers.`,
  );
}

function refusalOf(error: unknown) {
  if (error instanceof BadInputError) return refused(400, error.message);
  if (error instanceof RefusedError) return refused(error.status, error.message);
  throw error;
}

function fieldIn({ fields }: Entry, field: string): unknown {
  return typeof fields === 'object' && fields !== null ? (fields as Record<string, unknown>)[field] : undefined;
}

/** Returns the operation id for the reply, which does not repeat an invalid one. */
function opIdShown(entry: Entry): string | undefined {
  const opId = fieldIn(entry, 'opId');
  return typeof opId === 'string' && opId.length <= OP_ID_LENGTH_MAX ? opId : undefined;
}

/** The most registers in one request. */
const ENVELOPE_ENTRIES_MAX = 1_000;

/** A parsed request body. Its entries have not been checked. */
interface Envelope {
  /** Whether the body was an array. Then the reply is one too. */
  readonly batch: boolean;
  readonly entries: readonly Entry[];
}

interface Entry {
  readonly fields: unknown;
  /** The exact text of the entry's `value`. */
  readonly valueText: string | undefined;
  /** A field that the entry has more than once. */
  readonly repeated: string | undefined;
}

const EXAMPLE = 'send {"register":"orders.17"}, with a "value" or "base64" to write it, or an array of these';

/**
 * Parses the body of a request.
 * @throws BadInputError if no entry of it can be run.
 */
function parseEnvelope(payload: Uint8Array): Envelope {
  const text = textOf(payload);
  const body = parseJson(text);
  if (typeof body !== 'object' || body === null) {
    throw new BadInputError(`The body is neither an object nor an array: ${EXAMPLE}.`);
  }
  const batch = Array.isArray(body);
  const all: readonly unknown[] = batch ? body : [body];
  if (all.length > ENVELOPE_ENTRIES_MAX) {
    throw new BadInputError(
      `The array has ${all.length} entries; the limit is ${ENVELOPE_ENTRIES_MAX}. Nothing was started. Send it in parts.`,
    );
  }
  const repeated = new Map<number, string>();
  const slices = memberSlices(text, 'value', (index, key) => {
    if (isKnownField(key)) repeated.set(index, key);
  });
  const entries = all.map((fields, index) => ({ fields, valueText: slices[index], repeated: repeated.get(index) }));
  return { batch, entries };
}

/**
 * Parses one entry.
 * @throws BadInputError for an entry that is not an object, has a misspelt field, or has a field twice.
 */
function fieldsOf({ fields, repeated }: Entry, verb: Verb): Record<string, unknown> {
  if (!isObject(fields)) throw new BadInputError(`The entry is not an object: ${EXAMPLE}.`);
  assertNoMisspelt(fields, verb);
  if (repeated === undefined) return fields;
  throw new BadInputError(`The entry has the field ${shownField(repeated)} more than once. Send it once.`);
}

/**
 * Returns the write of an entry.
 * @throws BadInputError for an entry without exactly one value.
 */
function writeRequestOf(entry: Entry): WriteRequest {
  const { register: name, base64, opId } = fieldsOf(entry, 'write');
  const valueText = valueTextOf(entry);
  if (valueText !== undefined && (base64 ?? undefined) !== undefined) {
    throw new BadInputError('The entry has both "value" and "base64". Send one of them.');
  }
  if (valueText !== undefined) return { name, value: Buffer.from(valueText), opId };
  if (base64 === undefined) {
    throw new BadInputError('The entry has no value. Send "value" with any JSON, or "base64" with bytes.');
  }
  const value = typeof base64 === 'string' ? bytesOfBase64(base64) : undefined;
  if (value === undefined) {
    throw new BadInputError('The field "base64" is ill-formed. Send a string of the standard alphabet, padded with =.');
  }
  return { name, value, opId };
}

/**
 * Returns the text of an entry's value. Many languages write null for a field that is left out, so a null beside a
 * "base64" is no value.
 */
function valueTextOf(entry: Entry): string | undefined {
  return entry.valueText === 'null' && fieldIn(entry, 'base64') !== undefined ? undefined : entry.valueText;
}

function textOf(payload: Uint8Array): string {
  try {
    return decodeUtf8(payload);
  } catch {
    throw new BadInputError('The body is not valid UTF-8. Send JSON text, and bytes of a value as "base64".');
  }
}

function parseJson(text: string): unknown {
  // RFC 8259 §8.1 forbids a byte order mark, and it is invisible in the parser's message.
  if (text.startsWith('\ufeff')) {
    throw new BadInputError(
      'The body is not JSON, because it begins with a byte order mark (U+FEFF). Send it without one.',
    );
  }
  try {
    return JSON.parse(text);
  } catch (error) {
    const why = error instanceof Error ? ` (${error.message})` : '';
    throw new BadInputError(`The body is not JSON${why}: ${EXAMPLE}.`, error);
  }
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** The most bytes of registers in a page, as long as NATS carries that much. */
const PAGE_BYTES_MAX = 262_144;

/** The body of a request for a list. */
interface ListBody {
  readonly fields: Readonly<Record<string, unknown>>;
  readonly text: string;
}

/**
 * Parses a request for a list. Returns undefined for a request about registers by name. Entries may have any unknown
 * field, also this one.
 */
function givenIn(payload: Uint8Array): ListBody | undefined {
  const bytes = Buffer.from(payload.buffer, payload.byteOffset, payload.length);
  if (!bytes.includes('"list"')) return undefined;
  try {
    const text = bytes.toString();
    const fields = JSON.parse(text);
    const isList = !Array.isArray(fields) && Object.hasOwn(fields, 'list') && !Object.hasOwn(fields, 'register');
    return isList ? { fields, text } : undefined;
  } catch {
    return undefined;
  }
}

async function list(operations: Operations, given: ListBody, bytesMax: BytesMax, answer: SendReply): Promise<void> {
  let result: ListResult;
  let withValues = false;
  try {
    const request = requestOf(given, Math.min(PAGE_BYTES_MAX, bytesMax() - PAGE_AROUND_BYTES));
    withValues = request.withValues;
    result = await operations.list(request);
  } catch (error) {
    if (!(error instanceof BadInputError)) throw error;
    result = refused(400, error.message);
  }
  const settled = result;
  answer(
    () => (settled.outcome === 'refused' ? wholeReply(settled) : pageReply(settled, withValues, bytesMax())),
    [settled],
  );
}

/**
 * Validates a request for a list.
 * @throws BadInputError for a misspelt field, a repeated one, or one of another type.
 */
function requestOf({ fields, text }: ListBody, bytesMax: number): ListRequest {
  assertNoMisspelt(fields, 'list');
  memberSlices(text, 'list', (_, key) => {
    throw new BadInputError(`The request has the field ${shownField(key)} more than once. Send it once.`);
  });
  // Many languages write null for a field that is left out.
  const [pattern, values, after] = [fields.list, fields.values ?? false, fields.after ?? undefined];
  if (typeof pattern !== 'string')
    throw new BadInputError('The field "list" is not a pattern. Send one such as "orders.>".');
  if (typeof values !== 'boolean') throw new BadInputError('The field "values" must be true or false.');
  if (after !== undefined && typeof after !== 'string') {
    throw new BadInputError(
      'The field "after" is not a string. Send the "after" of the previous page, or leave it out.',
    );
  }
  return { pattern, withValues: values, after, bytesMax };
}
