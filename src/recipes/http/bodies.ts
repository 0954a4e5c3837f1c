import { BadInputError } from '../../index.ts';
import {
  type Fingerprints,
  fingerprintOf,
  fingerprintOfTexts,
  fingerprintOfUtf8,
  isBytes,
} from '../idempotent/fingerprint.ts';

/** The body of a request: its bytes, or what a parser has made of them, with the bytes if they are still known. */
export type Body =
  | { readonly bytes: Uint8Array; readonly type: string | undefined; readonly isRawBody?: boolean }
  | { readonly parsed: unknown; readonly raw?: Uint8Array | undefined };

const UTF8 = new TextEncoder();
const DECODER = new TextDecoder();
/** Each part costs a hash. In a form with more, the rest counts with its boundaries. */
const PARTS_MAX = 10_000;
const BOUNDARY = /^multipart\/.*;\s*boundary=(?:"([^"]+)"|([^\s;]+))/i;

/** Returns the fingerprints of a body. The first is that of its bytes, as far as they are known. */
export async function fingerprintsOf(body: Body): Promise<Fingerprints> {
  if ('parsed' in body) {
    try {
      return await fingerprintsOfParsed(body.parsed, body.raw);
    } catch (error) {
      if (body.raw === undefined) throw bodyIsGone(error);
      return { fingerprint: await fingerprintOf(body.raw) };
    }
  }
  const fingerprint = await fingerprintOf(body.bytes);
  const boundary = boundaryIn(body.type);
  if (boundary === undefined) return { fingerprint };
  // A client draws a new boundary each time that it sends a form.
  const parts = split(body.bytes, UTF8.encode(`--${boundary}`));
  const alias = await fingerprintOfTexts(await eachFingerprint(parts));
  // A stored claim that goes by the fields of this form has its bytes in `raw`.
  return { fingerprint, alias, raw: body.isRawBody ? fingerprint : undefined };
}

export function boundaryIn(type = ''): string | undefined {
  const [, quoted, boundary = quoted] = BOUNDARY.exec(type) ?? [];
  return boundary;
}

async function fingerprintsOfParsed(parsed: unknown, bytes: Uint8Array | undefined): Promise<Fingerprints> {
  if (typeof parsed === 'string') return { fingerprint: await fingerprintOfUtf8(parsed) };
  const alias = await fingerprintOf(parsed);
  if (isBytes(parsed) || hasFiles(parsed)) return { fingerprint: alias };
  // Most clients send JSON in this form, so the key is also recognized by a copy that reads the bytes.
  const json = JSON.stringify(parsed);
  const raw = bytes === undefined || DECODER.decode(bytes) === json ? undefined : await fingerprintOf(bytes);
  return { fingerprint: await fingerprintOfUtf8(json), alias, raw };
}

/** Returns whether a value has parts whose content `JSON.stringify` leaves out. */
function hasFiles(value: unknown, seen = new Set<unknown>()): boolean {
  if (typeof value !== 'object' || value === null || isBytes(value) || seen.has(value)) return false;
  seen.add(value);
  return Symbol.toStringTag in value || Object.values(value).some((member) => hasFiles(member, seen));
}

async function eachFingerprint(parts: Iterable<Uint8Array>): Promise<string[]> {
  const fingerprints: string[] = [];
  for (const part of parts) fingerprints.push(await fingerprintOf(part));
  return fingerprints;
}

/** Yields the parts around each delimiter that begins a line. */
function* split(bytes: Uint8Array, delimiter: Uint8Array): Generator<Uint8Array> {
  let start = 0;
  for (let line = 0, parts = 0; parts < PARTS_MAX;) {
    if (delimiter.every((byte, index) => bytes[line + index] === byte)) {
      yield bytes.subarray(start, line);
      start = line + delimiter.length;
      parts += 1;
    }
    line = bytes.indexOf(0x0a, line) + 1;
    if (line === 0) break;
  }
  yield bytes.subarray(start);
}

export function bodyIsGone(cause?: unknown): BadInputError {
  return new BadInputError(
    'The handler did not run: the body of the request was read before, so a retry cannot be compared with it. Pass the option payloadOf, which returns the parsed body with its files, or read the body later.',
    cause,
  );
}

export function filesAreHidden(): BadInputError {
  return new BadInputError(
    'The handler did not run: a multipart body was parsed before the idempotency middleware, and may have a file beside the fields that it finds. Pass the option payloadOf, which returns the fields and the content or a hash of each file, or parse the body later.',
  );
}
