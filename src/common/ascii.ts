/**
 * Writes ASCII text.
 * @returns the position after it.
 */
export function putAscii(bytes: Uint8Array, at: number, text: string): number {
  for (let index = 0; index < text.length; index += 1) bytes[at + index] = text.charCodeAt(index);
  return at + text.length;
}

/** It keeps a byte order mark, which would otherwise vanish from an invalid name and leave a valid one. */
const DECODER = new TextDecoder('utf-8', { ignoreBOM: true });

/** Reads text that should be ASCII. Other bytes become other characters, which the caller's checks refuse. */
export function asciiIn(bytes: Uint8Array): string {
  return DECODER.decode(bytes);
}
