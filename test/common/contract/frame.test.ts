import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { BadInputError } from '../../../src/common/contract/errors.ts';
import {
  decodeEntries,
  decodeResults,
  encodeEntries,
  encodeResults,
  FRAME_ENTRIES_MAX,
  type FrameEntry,
  type FrameResult,
  frameEntriesMax,
  isFrame,
  resultsBytes,
} from '../../../src/common/contract/frame.ts';

const ascii = (minLength: number, maxLength: number) =>
  fc.string({
    unit: fc.integer({ min: 0x20, max: 0x7e }).map((code) => String.fromCharCode(code)),
    minLength,
    maxLength,
  });
const bytes = fc.uint8Array({ maxLength: 300 });
const entries: fc.Arbitrary<FrameEntry[]> = fc.array(
  fc.record({ name: ascii(0, 255), opId: ascii(0, 64), value: bytes }),
);
const results: fc.Arbitrary<FrameResult[]> = fc.array(
  fc.record({
    outcome: fc.constantFrom('won', 'lost', 'unknown', 'refused', 'decided', 'empty', 'unavailable'),
    code: fc.integer({ min: 0, max: 599 }),
    ballot: ascii(0, 64),
    winner: ascii(0, 64),
    body: bytes,
  }),
);

describe('a frame', () => {
  test('gives back what went in, of both kinds', async () => {
    await fc.assert(
      fc.property(entries, results, (sent, told) => {
        expect(decodeEntries(encodeEntries(sent))).toEqual(sent);
        expect(decodeResults(encodeResults(told))).toEqual(told);
        expect(resultsBytes(told)).toBe(encodeResults(told).length);
      }),
    );
  });

  test('that is cut off anywhere, goes on, or is anything else is refused, and nothing else happens', async () => {
    const whole = encodeEntries([{ name: 'orders.17', opId: 'op-1', value: Uint8Array.of(1, 2) }]);
    for (let length = 0; length < whole.length; length += 1) {
      expect(() => decodeEntries(whole.subarray(0, length)), String(length)).toThrow(BadInputError);
    }
    expect(() => decodeEntries(Uint8Array.of(...whole, 0))).toThrow(/1 bytes after its last entry/);
    const decodeAny = (frame: Uint8Array) => {
      for (const decode of [decodeEntries, decodeResults]) {
        try {
          decode(frame);
        } catch (error) {
          expect(error).toBeInstanceOf(BadInputError);
        }
      }
    };
    await fc.assert(fc.property(fc.uint8Array({ maxLength: 40 }), (rest) => decodeAny(Uint8Array.of(1, 0, ...rest))));
  });

  test('keeps a byte order mark in a name, so that the name stays invalid', () => {
    const frame = encodeEntries([{ name: '\xef\xbb\xbfa', opId: '', value: new Uint8Array() }]);
    expect(decodeEntries(frame)).toMatchObject([{ name: '\ufeffa' }]);
  });

  test('begins with a byte that no JSON begins with', () => {
    expect(isFrame(encodeEntries([]))).toBe(true);
    for (const text of ['{', '[', ' [', '\n[', '\t[', '\r[', '1', '']) expect(isFrame(Buffer.from(text))).toBe(false);
  });

  test('has as many entries as surely fit in one reply, and no more than the most', () => {
    const longest: FrameResult = {
      outcome: 'lost',
      code: 422,
      ballot: `${'9'.repeat(15)}/${'n'.repeat(32)}/${'9'.repeat(15)}`,
      winner: 'o'.repeat(64),
      body: new Uint8Array(0),
    };
    for (const bytesMax of [5_120, 8_192, 100_000]) {
      const most = frameEntriesMax(bytesMax);
      expect(resultsBytes(Array(most).fill(longest))).toBeLessThanOrEqual(bytesMax);
      expect(resultsBytes(Array(most + 1).fill(longest))).toBeGreaterThan(bytesMax);
    }
    expect(frameEntriesMax(1_048_576)).toBe(FRAME_ENTRIES_MAX);
    const many = encodeEntries(Array(FRAME_ENTRIES_MAX + 1).fill({ name: 'a', opId: '', value: new Uint8Array(0) }));
    expect(() => decodeEntries(many)).toThrow(/4097 entries; the limit is 4096/);
  });
});
