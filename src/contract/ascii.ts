/**
 * Writes ASCII text.
 * @returns the position after it.
 */
export function putAscii(bytes: Uint8Array, at: number, text: string): number {
  for (let index = 0; index < text.length; index += 1) bytes[at + index] = text.charCodeAt(index);
  return at + text.length;
}

/** Creates a function that reads the bytes from `start` up to, not including, `end`, as one character each. */
export function asciiReader(bytes: Uint8Array): (start: number, end: number) => string {
  // Buffer is the fastest way. Browsers lack it, so they use a loop.
  if (typeof Buffer === 'function') {
    const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    return (start, end) => buffer.toString('latin1', start, end);
  }
  return (start, end) => {
    let text = '';
    for (let at = start; at < end; at += 1) text += String.fromCharCode(bytes[at] ?? 0);
    return text;
  };
}
