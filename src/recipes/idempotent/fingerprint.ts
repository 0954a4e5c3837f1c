import { BadInputError } from '../../index.ts';

/** Returns the SHA-256 of bytes, in hex. */
async function hashOf(bytes: Uint8Array): Promise<string> {
  const hash = new Uint8Array(await crypto.subtle.digest('SHA-256', new Uint8Array(bytes)));
  return Array.from(hash, (byte) => byte.toString(16).padStart(2, '0')).join('');
}

/**
 * Returns a hash of bytes or of JSON, whatever the order of the properties. Fingerprints are stored, so the same value
 * must have the same one in every release.
 * @throws BadInputError for a value that JSON would confuse with others, such as a Map.
 */
export async function fingerprintOf(value: unknown): Promise<string> {
  if (isBytes(value)) return `bytes:${await hashOf(value)}`;
  try {
    return await hashOf(new TextEncoder().encode(JSON.stringify(value, canonical) ?? ''));
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    throw new BadInputError(`The payload is neither JSON nor a Uint8Array, so the handler did not run: ${why}`, error);
  }
}

/** Recognizes bytes, also those of another realm. */
export function isBytes(value: unknown): value is Uint8Array {
  return tagOf(value) === 'Uint8Array';
}

const tagOf = (value: unknown) => Object.prototype.toString.call(value).slice('[object '.length, -1);
const PLAIN = ['Array', 'String', 'Boolean', 'Null', 'Undefined'];

function canonical(_: string, value: unknown): unknown {
  const tag = tagOf(value);
  if (PLAIN.includes(tag) || Number.isFinite(value)) return value;
  if (tag !== 'Object') throw new TypeError(`It contains ${tag === 'Number' ? value : `a ${tag}`}.`);
  return Object.fromEntries(Object.entries(value as object).sort(([one], [other]) => (one < other ? -1 : 1)));
}
