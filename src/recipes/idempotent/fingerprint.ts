import { BadInputError } from '../../index.ts';
import { assertBounded } from './payload-size.ts';

/** Node hashes small inputs much faster on the spot than through Web Crypto, which uses another thread. */
const nodeCrypto = globalThis.process?.getBuiltinModule?.('node:crypto');
const SMALL_BYTES = 65_536;
const UTF8 = new TextEncoder();

/** Returns the SHA-256 of bytes or text, in hex. */
async function hashOf(data: Uint8Array | string): Promise<string> {
  if (nodeCrypto && data.length < SMALL_BYTES) return nodeCrypto.hash('sha256', data);
  const bytes = typeof data === 'string' ? UTF8.encode(data) : new Uint8Array(data);
  return new Uint8Array(await crypto.subtle.digest('SHA-256', bytes)).toHex();
}

/** The fingerprints of a request. Two requests are the same if they agree in any. */
export interface Fingerprints {
  /** Every stored claim has this one, and some have no other. */
  readonly fingerprint: string;
  /** Leaves out what may differ in a retry, such as the boundary of a form. */
  readonly alias?: string | undefined;
  /** The fingerprint of the raw body, if that differs from the parsed one, which a validator may have changed. */
  readonly raw?: string | undefined;
}

export function isSameRequest(one: Fingerprints, other: Fingerprints): boolean {
  return (['fingerprint', 'alias', 'raw'] as const).some(
    (name) => one[name] !== undefined && one[name] === other[name],
  );
}

/**
 * Returns a hash of bytes, or of JSON that may contain forms and files, whatever the order of the properties.
 * Fingerprints are stored, so the same value must have the same one in every release.
 * @throws BadInputError for a value that JSON would confuse with others, such as a Map, or that is circular.
 */
export async function fingerprintOf(value: unknown): Promise<string> {
  if (isBytes(value)) return `bytes:${await hashOf(value)}`;
  const files: Blob[] = [];
  let json: string;
  try {
    assertBounded(value);
    json = JSON.stringify(value, (_, member) => canonical(member, files)) ?? '';
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    throw new BadInputError(`The payload is neither JSON, a form nor bytes, so the handler did not run: ${why}`, error);
  }
  for (const file of files) json += `\n${await hashOf(new Uint8Array(await file.arrayBuffer()))}`;
  return await hashOf(json);
}

/** Returns the fingerprint of the bytes of a text. */
export async function fingerprintOfUtf8(text: string): Promise<string> {
  return `bytes:${await hashOf(text)}`;
}

/** Returns the same as `fingerprintOf`, with less work. */
export function fingerprintOfTexts(texts: readonly string[]): Promise<string> {
  return hashOf(JSON.stringify(texts));
}

/** Recognizes bytes, also those of another realm. */
export function isBytes(value: unknown): value is Uint8Array {
  return tagOf(value) === 'Uint8Array';
}

export const tagOf = (value: unknown) => Object.prototype.toString.call(value).slice('[object '.length, -1);
const PLAIN = ['Array', 'String', 'Boolean', 'Null', 'Undefined'];

/** Returns what stands for a value in JSON. Adds the content that JSON cannot hold to `files`. */
function canonical(value: unknown, files: Blob[]): unknown {
  if (typeof value === 'string' || Number.isFinite(value)) return value;
  const tag = tagOf(value);
  if (PLAIN.includes(tag)) return value;
  switch (tag) {
    case 'Object':
      return Object.fromEntries(Object.entries(value as object).sort(([one], [other]) => (one < other ? -1 : 1)));
    case 'FormData':
    case 'URLSearchParams':
      return [tag, ...(value as Iterable<unknown>)];
    case 'Blob':
    case 'File':
    case 'ArrayBuffer':
    case 'Uint8Array':
      return [files.push(new Blob([value as Blob])), (value as File).name, (value as File).type];
    default:
      throw new TypeError(`It contains ${tag === 'Number' ? value : `a ${tag}`}.`);
  }
}
