import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { BadInputError } from '../../../common/contract/errors.ts';
import { parseJsonBytes } from '../../../common/contract/json-bytes.ts';
import { byteLines } from '../files/byte-lines.ts';
import { systemReason } from '../files/system-reason.ts';
import {
  type ExportedRegister,
  LINE_BYTES_MAX,
  type Line,
  type LongLine,
  longLineOf,
  parseLine,
} from './parse-line.ts';

/** Formats a register as a line of JSON, from which `parseLine` returns the same bytes. */
export function formatLine({ name, bytes, opId }: ExportedRegister): string {
  const value = plainJson(bytes);
  const held = value === undefined ? `"base64":"${Buffer.from(bytes).toString('base64')}"` : `"value":${value}`;
  return `{"register":${JSON.stringify(name)},${held},"opId":${JSON.stringify(opId)}}\n`;
}

/** Returns whether the file can be read only once, like a pipe: `stele import <(stele export)`. */
export async function isReadOnce(file: string): Promise<boolean> {
  return file === '-' || (await stat(file).catch(() => undefined))?.isFile() === false;
}

/**
 * Reads the registers and rules in a file; `-` is standard input.
 * @param meaning the consequence of a refusal, as a sentence.
 * @param bytes the bytes to read. The whole file by default.
 * @throws BadInputError for the first line that is not a register.
 */
export function readLines(file: string, meaning: string, bytes = Number.POSITIVE_INFINITY): AsyncGenerator<Line> {
  return parsedLines(file, meaning, { bytes, lineBytesMax: LINE_BYTES_MAX }, parseLine);
}

/** The default `max_payload` of NATS. A smaller one does not lower the limits for a line. */
export const USUAL_PAYLOAD_BYTES = 1_048_576;
/** The longest line that an import parses with any NATS. Parsing takes ten times its length in memory, or more. */
const IMPORTED_LINE_BYTES = 4_194_304;

/** Like `readLines`, but does not parse a line whose value NATS could not carry, nor hold one that is too long. */
export function readImport(file: string, meaning: string, payloadBytesMax: number): AsyncGenerator<Line | LongLine> {
  // This leaves room for base64, white space and other fields.
  const lineBytesMax = Math.min(Math.max(IMPORTED_LINE_BYTES, 2 * payloadBytesMax), LINE_BYTES_MAX);
  // An array or an object takes two bytes of a value, and a hundred in memory.
  const containersMax = Math.floor(Math.max(USUAL_PAYLOAD_BYTES, payloadBytesMax) / 2);
  return parsedLines(file, meaning, { bytes: Number.POSITIVE_INFINITY, lineBytesMax }, (line, number) => {
    if (line.length > lineBytesMax) return longLineOf(line, number, `is longer than ${lineBytesMax} bytes`);
    if (line.length <= containersMax || countContainers(line) <= containersMax) return parseLine(line);
    return longLineOf(line, number, `has more than ${containersMax} arrays and objects, nested or not`);
  });
}

const [QUOTE, BACKSLASH, OPEN_ARRAY, OPEN_OBJECT] = Buffer.from('"\\[{');

/** Counts the arrays and objects in a text that may be JSON, without building them. */
function countContainers(text: Buffer): number {
  let count = 0;
  let isInString = false;
  for (let at = 0; at < text.length; at += 1) {
    const byte = text[at];
    if (byte === BACKSLASH) at += 1;
    else if (byte === QUOTE) isInString = !isInString;
    else if (!isInString && (byte === OPEN_ARRAY || byte === OPEN_OBJECT)) count += 1;
  }
  return count;
}

async function* parsedLines<Parsed extends object>(
  file: string,
  meaning: string,
  { bytes, lineBytesMax }: { readonly bytes: number; readonly lineBytesMax: number },
  parse: (line: Buffer, number: number) => Parsed | string | undefined,
): AsyncGenerator<Parsed> {
  if (bytes === 0) return;
  const input = file === '-' ? process.stdin : createReadStream(file, { end: bytes - 1 });
  const name = file === '-' ? 'standard input' : file;
  let number = 0;
  try {
    for await (const line of byteLines(input, lineBytesMax)) {
      number += 1;
      const parsed = parse(line, number);
      if (typeof parsed === 'string')
        throw new BadInputError(`Line ${number} of ${name} is not a register: ${parsed} ${meaning}`);
      if (parsed !== undefined) yield parsed;
    }
  } catch (error) {
    throw readFailure(name, error);
  }
}

function readFailure(name: string, error: unknown): unknown {
  const reason = systemReason(error);
  return reason === undefined ? error : new BadInputError(`${name} cannot be read: ${reason}.`, error);
}

/** Returns the JSON in bytes as JavaScript formats it. */
function plainJson(bytes: Uint8Array): string | undefined {
  const json = parseJsonBytes(bytes);
  try {
    return json !== undefined && JSON.stringify(json.value) === json.text ? json.text : undefined;
  } catch {
    return undefined; // It is nested too deeply for that.
  }
}
