/**
 * Describes the first byte that is not valid UTF-8, such as `the byte 0xEB (byte 3)`. Returns undefined if all are
 * valid.
 */
export function firstForeignByte(bytes: Uint8Array): string | undefined {
  // The decoder replaces invalid bytes by U+FFFD, which has other bytes.
  const readable = Buffer.from(Buffer.from(bytes).toString());
  if (readable.equals(bytes)) return undefined;
  const at = bytes.findIndex((byte, index) => byte !== readable[index]);
  return `the byte 0x${bytes[at]?.toString(16).toUpperCase().padStart(2, '0')} (byte ${at + 1})`;
}

/** Matches the first bytes, in hex, of gzip, zip, zstd, xz and bzip2. */
export const COMPRESSED = /^(?:1f8b|504b0304|28b52ffd|fd377a58|425a68)/;

/** Returns a pattern for the first bytes, in hex, of a file that begins with a text. */
export function beginning(text: string): RegExp {
  return new RegExp(`^${Buffer.from(text).toString('hex')}`);
}

const LF = 0x0a;

/**
 * Splits bytes at each LF only: `node:readline` also ends a line at U+2028, on Node 24. The CR of a CRLF stays at the
 * end of its line, as white space.
 * @param bytesMax the longest line. Of a longer one, only the first `bytesMax + 1` bytes are returned, as soon as
 * they arrive.
 */
export async function* byteLines(input: AsyncIterable<Uint8Array>, bytesMax: number): AsyncGenerator<Buffer, void> {
  let begun: Uint8Array[] = [];
  let length = 0;
  for await (const chunk of input) {
    for (const { part, isEnd } of partsOf(chunk)) {
      const wasTooLong = length > bytesMax;
      if (!wasTooLong) begun.push(part.subarray(0, bytesMax + 1 - length));
      length += part.length;
      if (!wasTooLong && (isEnd || length > bytesMax)) {
        yield Buffer.concat(begun);
        begun = [];
      }
      if (isEnd) length = 0;
    }
  }
  if (begun.length > 0) yield Buffer.concat(begun);
}

/** Splits a chunk at each LF, and removes it. */
function* partsOf(chunk: Uint8Array) {
  let start = 0;
  for (let end = chunk.indexOf(LF); end !== -1; end = chunk.indexOf(LF, start)) {
    yield { part: chunk.subarray(start, end), isEnd: true };
    start = end + 1;
  }
  if (start < chunk.length) yield { part: chunk.subarray(start), isEnd: false };
}
