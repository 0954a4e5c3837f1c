import { assertNoMisspelt, isKnownField, shownField, type Verb } from '../../../common/contract/entry-fields.ts';
import { BadInputError } from '../../../common/contract/errors.ts';
import { bytesOfBase64, decodeUtf8 } from '../../../common/contract/json-bytes.ts';
import { memberSlices } from '../../../common/contract/json-slices.ts';
import type { WriteRequest } from './operations.ts';

/** The most registers in one request. */
const ENVELOPE_ENTRIES_MAX = 1_000;

/** A parsed request body. Its entries have not been checked. */
export interface Envelope {
  /** Whether the body was an array. Then the reply is one too. */
  readonly batch: boolean;
  readonly entries: readonly Entry[];
}

export interface Entry {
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
export function parseEnvelope(payload: Uint8Array): Envelope {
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
export function fieldsOf({ fields, repeated }: Entry, verb: Verb): Record<string, unknown> {
  if (!isObject(fields)) throw new BadInputError(`The entry is not an object: ${EXAMPLE}.`);
  assertNoMisspelt(fields, verb);
  if (repeated === undefined) return fields;
  throw new BadInputError(`The entry has the field ${shownField(repeated)} more than once. Send it once.`);
}

/**
 * Returns the write of an entry.
 * @throws BadInputError for an entry without exactly one value.
 */
export function writeRequestOf(entry: Entry): WriteRequest {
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
export function valueTextOf(entry: Entry): string | undefined {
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

/** Returns a field of an entry that has not been checked. */
export function fieldIn({ fields }: Entry, field: string): unknown {
  return typeof fields === 'object' && fields !== null ? (fields as Record<string, unknown>)[field] : undefined;
}
