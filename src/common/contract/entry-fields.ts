import { BadInputError } from './errors.ts';

/** The fields that an entry of each kind of request may have. */
export type Verb = 'write' | 'read' | 'list';
const FIELDS: Readonly<Record<Verb, readonly string[]>> = {
  write: ['register', 'value', 'base64', 'opId'],
  read: ['register'],
  list: ['list', 'values', 'after', 'limit'],
};
const VALUES: readonly string[] = ['value', 'base64'];

/** Maps other common names of a field to the right one. They are in small letters, without _ and -. */
const SYNONYMS: Readonly<Record<string, string>> = {
  name: 'register',
  key: 'register',
  subject: 'register',
  operationid: 'opId',
  idempotencykey: 'opId',
  data: 'value',
  val: 'value',
  bytes: 'base64',
  b64: 'base64',
};
/** Words that look like a field with a typo, but are not. */
const WORDS: readonly string[] = ['pid'];

/** The longest field that a sentence shows. */
const SHOWN_LENGTH_MAX = 32;

/**
 * Refuses a field that stands for a known one which the entry lacks, such as `opid`. A write whose operation id is in
 * an unknown field would win under an id that the client does not know, and its retry would lose to it. All other
 * unknown fields are ignored.
 * @throws BadInputError for such a field.
 */
export function assertNoMisspelt(fields: Readonly<Record<string, unknown>>, verb: Verb): void {
  const known = FIELDS[verb];
  for (const field of Object.keys(fields)) {
    const isRight = known.includes(field) || (verb !== 'list' && isKnownField(field));
    const likely = isRight ? undefined : likelyField(field, known);
    if (likely === undefined || (plainOf(field) !== plainOf(likely) && !isMissing(fields, likely))) continue;
    throw new BadInputError(
      `The entry has an unknown field, ${shownField(field)}. Did you mean "${likely}"? It may have ${listOf(known)}.`,
    );
  }
}

/** Returns whether entries of any kind have this field. */
export function isKnownField(field: string): boolean {
  return FIELDS.write.includes(field);
}

/** Returns whether an entry lacks a field. One form of the value is enough. */
function isMissing(fields: Readonly<Record<string, unknown>>, known: string): boolean {
  const either = VALUES.includes(known) ? VALUES : [known];
  return either.every((field) => !Object.hasOwn(fields, field));
}

/** Formats a field for a sentence. */
export function shownField(field: string): string {
  return JSON.stringify(field.length > SHOWN_LENGTH_MAX ? `${field.slice(0, SHOWN_LENGTH_MAX)}…` : field);
}

function likelyField(field: string, known: readonly string[]): string | undefined {
  if (field.length > SHOWN_LENGTH_MAX) return undefined;
  const plain = plainOf(field);
  if (WORDS.includes(field)) return undefined;
  const synonym = Object.hasOwn(SYNONYMS, plain) ? SYNONYMS[plain] : undefined;
  if (synonym !== undefined && known.includes(synonym)) return synonym;
  return known.find((one) => isOneTypoAway(plain, plainOf(one)));
}

function plainOf(field: string): string {
  return field.toLowerCase().replace(/[_-]/g, '');
}

/**
 * Returns whether two texts differ by one letter that is missing, added or replaced, or by two neighbours
 * that are swapped.
 */
function isOneTypoAway(a: string, b: string): boolean {
  if (Math.abs(a.length - b.length) > 1) return false;
  let start = 0;
  while (start < a.length && a[start] === b[start]) start += 1;
  let end = 0;
  while (end < Math.min(a.length, b.length) - start && a.at(-1 - end) === b.at(-1 - end)) end += 1;
  const [ofA, ofB] = [a.slice(start, a.length - end), b.slice(start, b.length - end)];
  if (ofA.length <= 1 && ofB.length <= 1) return true;
  return ofA.length === 2 && ofB.length === 2 && ofA[0] === ofB[1] && ofA[1] === ofB[0];
}

function listOf(fields: readonly string[]): string {
  const quoted = fields.map((field) => `"${field}"`);
  return quoted.length === 1 ? `${quoted[0]} alone` : `${quoted.slice(0, -1).join(', ')} and ${quoted.at(-1)}`;
}
