import { fstatSync, writeSync } from 'node:fs';
import { UnavailableError } from '../common/contract/errors.ts';
import { decodeUtf8, parseJsonBytes } from '../common/contract/json-bytes.ts';
import { systemReason } from './admin/files/system-reason.ts';

/**
 * Writes to standard output. Resolves when the system has the data, or nobody reads it any more.
 * @throws StoreFailedError if the output is a file, and the disk is full or fails.
 * @throws UnavailableError if it cannot be written for another reason.
 */
export async function writeOut(data: string | Uint8Array): Promise<void> {
  try {
    if (isFile()) writeAll(process.stdout.fd, Buffer.from(data));
    else await pass(data);
  } catch (error) {
    if (isReaderGone(error)) return;
    const { diskFailure } = await import('./admin/files/disk-failure.ts');
    const failure = diskFailure('Standard output', error, 'It is incomplete.');
    if (failure !== error) throw failure;
    const reason = systemReason(error) ?? String(error);
    throw new UnavailableError(`Standard output could not be written: ${reason}. Check where it leads.`, error);
  }
}

/** The errors of a pipe or a socket without a reader, and that of each later write. */
const READER_GONE = ['EPIPE', 'ECONNRESET', 'EOF', 'ERR_STREAM_DESTROYED'];

function isReaderGone(error: unknown): boolean {
  return READER_GONE.includes(String((error as NodeJS.ErrnoException).code));
}

let isStdoutFile: boolean | undefined;

function isFile(): boolean {
  isStdoutFile ??= fstatSync(process.stdout.fd).isFile();
  return isStdoutFile;
}

/** Writes all data to a file. Node's stream reports success if a full disk took only a part. */
export function writeAll(fd: number, data: Uint8Array): void {
  for (let at = 0; at < data.length;) at += writeSync(fd, data, at);
}

function pass(data: string | Uint8Array): Promise<void> {
  return new Promise((resolve, reject) => {
    process.stdout.write(data, (error) => (error ? reject(error) : resolve()));
  });
}

/** Writes a line of data to standard output. */
export function printLine(line: string): Promise<void> {
  return writeOut(`${line}\n`);
}

/** Writes a line for people to standard error: standard output is for data. */
export function say(line: string): void {
  process.stderr.write(`${line}\n`);
}

/** Calls back when nobody reads standard output any more, as in `stele watch | head`. */
export function onReaderGone(callback: () => void): void {
  process.stdout.on('error', (error) => {
    // The writer gets any other error.
    if (isReaderGone(error)) callback();
  });
}

// biome-ignore lint/suspicious/noControlCharactersInRegex: control characters are what it looks for.
const UNPRINTABLE = /[\u0000-\u001f\u007f-\u009f\u2028\u2029]/;
// biome-ignore lint/suspicious/noControlCharactersInRegex: as above, without tab and the ends of lines.
const BINARY = /[\u0000-\u0008\u000b\u000c\u000e-\u001f\u007f-\u009f]/;
const MARKED = /^(?:text|base64):/;

/** Prints the bytes of a value unchanged. Only a terminal gets a line break after them. */
export async function printValue(bytes: Uint8Array): Promise<void> {
  await writeOut(bytes);
  if (process.stdout.isTTY) await writeOut('\n');
}

/**
 * Formats a value as one line: printable text unchanged, text with line breaks or tabs as `text:` and a JSON string,
 * and other bytes as `base64:` and their base64.
 */
export function showValue(bytes: Uint8Array): string {
  const text = utf8(bytes);
  if (text === undefined || BINARY.test(text)) return `base64:${Buffer.from(bytes).toString('base64')}`;
  return UNPRINTABLE.test(text) || MARKED.test(text) ? `text:${JSON.stringify(text)}` : text;
}

/**
 * Formats fields and a value as one line of JSON, in the form of the envelope: `value` if the bytes are valid JSON,
 * otherwise `base64`. It copies the text of the value, so numbers keep all digits.
 */
export function jsonLine(fields: Readonly<Record<string, unknown>>, bytes: Uint8Array): string {
  const json = parseJsonBytes(bytes);
  if (json === undefined) return JSON.stringify({ ...fields, base64: Buffer.from(bytes).toString('base64') });
  // JSON has line breaks only between its tokens.
  return `${JSON.stringify(fields).slice(0, -1)},"value":${json.text.trim().replace(/[\r\n]+/g, ' ')}}`;
}

function utf8(bytes: Uint8Array): string | undefined {
  try {
    return decodeUtf8(bytes);
  } catch {
    return undefined;
  }
}
