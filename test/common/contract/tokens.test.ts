import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { BadInputError } from '../../../src/common/contract/errors.ts';
import { problemWithName } from '../../../src/common/contract/names.ts';
import { decodeToken, encodeToken } from '../../../src/common/contract/tokens.ts';
import { numberIn, timeIn } from '../../../src/protocol/marks.ts';

const RUNS = { seed: 131, numRuns: 2_000 };

/** Any text that fits, with many of those that a mark would read, and of those that look encoded. */
const texts = fc.oneof(
  fc.string({ unit: 'binary', maxLength: 21 }),
  fc.string({ unit: 'binary-ascii', maxLength: 84 }),
  fc.stringMatching(/^[a-z_-]{0,6}\d{1,8}$/),
  fc.stringMatching(/^[=%2E3Dd.]{0,8}$/),
  fc.ulid(),
  fc.uuid({ version: 7 }),
  fc.constantFrom('2026-11', '2026-11-01', '2026-11-01T13', '_keys', '-', '\ufeffa'),
);

test('every text comes back from its token, which is one token of a name, and no number or time', async () => {
  const holds = (text: string) => {
    const token = encodeToken(text);
    expect(decodeToken(token)).toBe(text);
    expect(token).not.toContain('.');
    expect([problemWithName(token), numberIn(token), timeIn(token, false)]).toEqual([undefined, undefined, undefined]);
  };
  await fc.assert(fc.property(texts, holds), RUNS);
});

test('no text has a second token', async () => {
  const parts = [
    '=',
    '=41',
    '=2E',
    '=2e',
    '=25',
    '=3D',
    '=C3',
    '=A9',
    '=C0=AE',
    '=ED=A0=80',
    '%2E',
    'A',
    '4',
    '.',
    '/',
  ];
  const counts = { read: 0, refused: 0 };
  const holds = (chosen: string[]) => {
    const token = `=${chosen.join('')}`;
    let text: string;
    try {
      text = decodeToken(token);
    } catch (error) {
      counts.refused += 1;
      return BadInputError.is(error);
    }
    counts.read += 1;
    return encodeToken(text) === token;
  };
  await fc.assert(fc.property(fc.array(fc.constantFrom(...parts), { maxLength: 4 }), holds), RUNS);
  expect(Math.min(counts.read, counts.refused)).toBeGreaterThan(200);
});

test('tokens keep the form in which they are stored', () => {
  expect(['', 'Ada_1-x', 'ada@example.com', 'a=b%/*', 'é😀'].map(encodeToken)).toEqual([
    '=',
    '=Ada_1-x',
    '=ada=40example=2Ecom',
    '=a=3Db=25=2F=2A',
    '==C3=A9=F0=9F=98=80',
  ]);
});

test('the longest token is the longest name', () => {
  expect(encodeToken('a'.repeat(254))).toHaveLength(255);
  for (const text of ['a'.repeat(255), '.'.repeat(85)]) expect(() => encodeToken(text)).toThrow(/too long/);
});

test.each(['é'.repeat(43), 'a\ud800', 17, undefined])('the text %j is a BadInputError', (text) => {
  expect(() => encodeToken(text as string)).toThrow(BadInputError);
});

test.each(['', 'ada', 'mail.=ada', `=${'a'.repeat(255)}`, 17, undefined])(
  'the token %j is a BadInputError',
  (token) => {
    expect(() => decodeToken(token as string)).toThrow(BadInputError);
  },
);
