const LF = 0x0a;

/**
 * Splits bytes at each LF only: `node:readline` also ends a line at U+2028. The CR of a CRLF stays at the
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
