import { firstNotAllowed, nameOfCharacter } from '../../../common/contract/characters.ts';
import { assertNoMisspelt, isKnownField, shownField } from '../../../common/contract/entry-fields.ts';
import { bytesOfBase64, type Json } from '../../../common/contract/json-bytes.ts';
import { memberSlices } from '../../../common/contract/json-slices.ts';
import { problemWithBlanksAround, problemWithName, problemWithOpId } from '../../../common/contract/names.ts';
import { parseRetirement, problemWithRepeats, type Retirement } from '../../../common/contract/retirement.ts';
import { asError } from '../../../common/thrown.ts';
import { BACKUP_FORMAT } from '../backup/backup-file.ts';
import { problemWithEncoding, problemWithOrigin } from './other-stores.ts';

/** A register in a line of an export. */
export interface ExportedRegister {
  readonly name: string;
  readonly bytes: Uint8Array;
  /** The operation that wrote it. Undefined if a line that was written by hand has none. */
  readonly opId: string | undefined;
}

/** A line of an export. */
export type Line = ExportedRegister | Retirement;

/** A line that is too long to be parsed, or has too many parts. */
export interface LongLine {
  /** The name of its register, or its place in the input if it does not begin with a name. */
  readonly name: string;
  readonly tooLong: string;
}

export function isRule(line: Line | LongLine): line is Retirement {
  return 'kind' in line;
}

/** The longest line: the largest value of NATS as base64, and its name. */
export const LINE_BYTES_MAX = 100_000_000;
/** Drops a byte order mark at the start of each line, not only the first: files may have been joined. */
const UTF8 = new TextDecoder('utf-8', { fatal: true });

type Fields = Readonly<Record<string, unknown>>;

const NO_NAME = 'it needs a field "register" with the name, such as "orders.17".';
const FORM = 'its fields must be "register", then "value" for JSON or "base64" for bytes, and optionally "opId".';
const LIST = "it begins a list. `jq -c '.[]'` makes a line of each of its registers.";
const NOT_UTF8 =
  'it is not text in UTF-8. Unpack a compressed file, and convert UTF-16 or Latin-1 with iconv -f <encoding> -t UTF-8.';

/**
 * Parses a line as the service parses the entry of a write: the value is the exact text of the field "value".
 * @returns a description of the problem if the line is neither a register nor a rule. Undefined for an empty line.
 */
export function parseLine(line: Buffer): Line | string | undefined {
  if (line.length > LINE_BYTES_MAX) return `it is longer than ${LINE_BYTES_MAX} bytes, the limit for a register.`;
  const json = jsonOf(line);
  if (typeof json !== 'object') return json;
  if (Array.isArray(json.value)) return problemWithOrigin(Object(json.value[0])) ?? LIST;
  if (typeof json.value !== 'object' || json.value === null) return NO_NAME;
  let repeated: string | undefined;
  const [valueText] = memberSlices(json.text, 'value', (_, field) => {
    if (isKnownField(field)) repeated = field;
  });
  if (repeated !== undefined) return `it has the field ${shownField(repeated)} more than once. Delete one.`;
  const fields = json.value as Fields;
  if ('retire' in fields && !('register' in fields)) return ruleOf(fields, json.text);
  return problemWithOrigin(fields) ?? problemWithFields(fields) ?? registerOf(fields, valueText);
}

/** The bytes at the start of a long line in which its name is looked for. */
const HEAD_BYTES = 4_096;

/**
 * Describes a line that exceeds a limit, from its beginning. Returns a problem if it is not even an object.
 * @param excess the rest of a sentence about the line.
 */
export function longLineOf(line: Buffer, number: number, excess: string): LongLine | string {
  const head = line.toString('utf8', 0, HEAD_BYTES).trimStart();
  if (head.includes('\0')) return NOT_UTF8;
  const tooLong = `${excess}, the limit for a line with this max_payload of NATS.`;
  if (!head.startsWith('{')) return head.startsWith('[') ? LIST : `it ${tooLong}`;
  const [, name = ''] = /^\{\s*"register"\s*:\s*"([^"]*)"/.exec(head) ?? [];
  return {
    name: problemWithName(name) === undefined ? name : `(line ${number})`,
    tooLong: `Line ${number} ${tooLong}`,
  };
}

function ruleOf({ retire: name, ...mark }: Fields, text: string): Retirement | string {
  const rule = problemWithRepeats(text) ?? parseRetirement(name, mark);
  return typeof rule === 'string' ? `it has the field "retire", but is no rule either. ${rule}` : rule;
}

/** Describes a misspelt field or a missing name. Another program wrote such a line, perhaps with base64 in it. */
function problemWithFields(fields: Fields): string | undefined {
  const problem = problemWithSpelling(fields) ?? (fields.register === undefined ? NO_NAME : undefined);
  const encoding = problem === undefined ? undefined : problemWithEncoding(fields);
  return encoding === undefined ? problem : `${FORM} ${encoding}`;
}

function problemWithSpelling(fields: Fields): string | undefined {
  try {
    assertNoMisspelt(fields, 'write');
    return undefined;
  } catch (error) {
    return asError(error).message.replace(/^The entry/, 'it');
  }
}

/** Returns the JSON of a line, or a description of the problem. Undefined for an empty line. */
function jsonOf(line: Buffer): Json | string | undefined {
  let text: string | undefined;
  try {
    text = UTF8.decode(line);
    return text.trim() === '' ? undefined : { text, value: JSON.parse(text) };
  } catch (error) {
    // ASCII in UTF-16 is valid UTF-8, with a NUL beside each character.
    if (text === undefined || text.includes('\0')) return NOT_UTF8;
    if (text.trimStart().startsWith('[')) return LIST;
    if (text.startsWith(BACKUP_FORMAT)) return 'it begins a backup. Use "stele restore" for that.';
    return `it is not JSON (${reasonIn(error)}). Each line is one register, such as {"register":"orders.17","value":1}.`;
  }
}

/** Returns the reason of `JSON.parse` without its excerpt of the line, which may show a value. */
function reasonIn(error: unknown): string {
  return asError(error)
    .message.replace(/^Unexpected token '(.)'.*/s, (_, token: string) => `Unexpected ${nameOfCharacter(token)}`)
    .replace(/ \(line .*/, '');
}

function registerOf(
  { register: name, opId, base64 }: Fields,
  valueText: string | undefined,
): ExportedRegister | string {
  // Many languages write null for an absent field.
  const problem = problemWithName(name) ?? (opId === undefined || opId === null ? undefined : problemWithId(opId));
  const bytes = problem ?? bytesIn(valueText, base64 ?? undefined);
  return typeof bytes === 'string' ? bytes : { name: String(name), bytes, opId: (opId as string | null) ?? undefined };
}

/** Returns the bytes of the value in a line, or a description of the problem. */
function bytesIn(valueText: string | undefined, base64: unknown): Uint8Array | string {
  if (base64 === undefined) {
    return valueText === undefined
      ? 'it needs a field "value" with any JSON, or "base64" with bytes.'
      : Buffer.from(valueText);
  }
  // Beside a "base64", null stands for an absent value.
  if (valueText !== undefined && valueText !== 'null') return 'it has both "value" and "base64". Delete one.';
  if (typeof base64 !== 'string') return 'its "base64" is not a string. Put it in double quotes.';
  const bytes = bytesOfBase64(base64);
  if (bytes !== undefined) return bytes;
  const wrong = firstNotAllowed(base64, /[A-Za-z0-9+/=]/);
  const because = wrong === undefined ? '' : `, because it has ${wrong}`;
  return `its "base64" is not base64${because}: it takes A-Z a-z 0-9 + /, and = at the end.`;
}

function problemWithId(opId: unknown): string | undefined {
  return problemWithOpId(opId) ?? problemWithBlanksAround(String(opId));
}
