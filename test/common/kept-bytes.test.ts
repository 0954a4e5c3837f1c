import { randomBytes } from 'node:crypto';
import { expect, test } from 'vitest';
import { keptBytes } from '../../src/common/kept-bytes.ts';

test.each([
  { length: 0, arrived: 100, retained: 0 },
  { length: 4_095, arrived: 4_100, retained: 4_095 },
  { length: 4_096, arrived: 8_191, retained: 8_191 },
  { length: 4_096, arrived: 8_192, retained: 4_096 },
  { length: 61_440, arrived: 65_536, retained: 65_536 },
  { length: 61_440, arrived: 1_048_576, retained: 61_440 },
])('$length bytes out of $arrived retain $retained', ({ length, arrived, retained }) => {
  const chunk = Buffer.alloc(arrived, randomBytes(251));
  const part = chunk.subarray(3, 3 + length);
  const kept = keptBytes(part);
  expect(kept.buffer.byteLength).toBe(retained);
  expect(kept.constructor).toBe(Uint8Array);
  expect(part.equals(kept)).toBe(true);
});
