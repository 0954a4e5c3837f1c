/* The records that a recipe keeps for itself are JSON, whatever the codec of the client is. */

const ENCODER = new TextEncoder();
const DECODER = new TextDecoder();

export function bytesOfNote(note: unknown): Uint8Array {
  return ENCODER.encode(JSON.stringify(note));
}

/** Returns undefined for bytes that are not JSON. */
export function noteIn(bytes: Uint8Array | undefined): unknown {
  try {
    return bytes && JSON.parse(DECODER.decode(bytes));
  } catch {
    return undefined;
  }
}
