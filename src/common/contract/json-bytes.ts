/**
 * Decodes strict base64: the standard alphabet, with padding and no bits left over. Returns undefined for anything
 * else.
 */
export function bytesOfBase64(base64: string): Uint8Array | undefined {
  const bytes = Buffer.from(base64, 'base64');
  // Buffer skips characters that it cannot decode. So encode the result again, and compare.
  return bytes.toString('base64') === base64 ? bytes : undefined;
}

const STRICT_UTF8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** A JSON text and its value. */
export interface Json {
  readonly text: string;
  readonly value: unknown;
}

/** Parses JSON as valid UTF-8. Returns undefined for anything else. */
export function parseJsonBytes(bytes: Uint8Array): Json | undefined {
  // An exception costs thirty times as much as parsing a short text, and the first byte identifies most other values.
  if (!BEGINS_JSON.has(bytes[0] ?? 0)) return undefined;
  try {
    const text = decodeUtf8(bytes);
    // Lines of JSON, as the recipes write them. No string of JSON can contain a line feed.
    return text.includes('}\n{') ? undefined : { text, value: JSON.parse(text) };
  } catch {
    return undefined;
  }
}

/** Returns the JSON in a message. Undefined for anything else, such as the message of NATS that there is no service. */
export function jsonIn(bytes: Uint8Array): unknown {
  return parseJsonBytes(bytes)?.value;
}

/**
 * Decodes UTF-8.
 * @throws TypeError for other bytes.
 */
export function decodeUtf8(bytes: Uint8Array): string {
  return STRICT_UTF8.decode(bytes);
}

/** RFC 8259 §2, §3: white space, or the first character of a value. */
const BEGINS_JSON = new Set(new TextEncoder().encode(' \t\n\r{["-0123456789tfn'));

export function base64Of(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('base64');
}
