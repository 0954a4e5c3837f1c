import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { SteleError } from '../../src/common/contract/errors.ts';
import * as library from '../../src/index.ts';

const {
  AnswerTooLargeError,
  BadInputError,
  RefusedError,
  UnavailableError,
  UnknownOutcomeError,
  ValueError,
  WaitTimeoutError,
} = library;

const cause = new Error('why');
/** What the classes have in common: each `is` speaks of its own. */
type Kind = Pick<typeof SteleError, 'code'> & { is(error: unknown): boolean };

const ERRORS: readonly (readonly [Kind, SteleError, string, boolean])[] = [
  [BadInputError, new BadInputError('x', cause), 'STELE_BAD_INPUT', false],
  [RefusedError, new RefusedError(503, 'x', cause, true), 'STELE_REFUSED', true],
  [RefusedError, new RefusedError(403, 'x', cause), 'STELE_REFUSED', false],
  [UnknownOutcomeError, new UnknownOutcomeError('op-1', 'x', cause), 'STELE_UNKNOWN', true],
  [UnavailableError, new UnavailableError('x', cause), 'STELE_UNAVAILABLE', true],
  [AnswerTooLargeError, new AnswerTooLargeError('lost', 'op-1', 'x'), 'STELE_ANSWER_TOO_LARGE', false],
  [ValueError, new ValueError('a', new Uint8Array(1), [], 'x'), 'STELE_VALUE', false],
  [WaitTimeoutError, new WaitTimeoutError('a', 1, cause), 'STELE_WAIT_TIMEOUT', true],
];

describe.each(ERRORS)('%o', (Kind, error, code, isRetryable) => {
  test('is told by its code, also where it is of another copy of stele', () => {
    expect(error).toMatchObject({ code, isRetryable });
    const another = Object.assign(new Error(error.message), { code });
    for (const thrown of [error, another]) {
      expect(Kind.is(thrown)).toBe(true);
      expect(SteleError.is(thrown)).toBe(true);
      for (const [Other] of ERRORS) expect(Other.is(thrown)).toBe(Other === Kind);
    }
  });
});

test('what is no error of stele is none', () => {
  for (const thrown of [undefined, null, 'STELE_REFUSED', new Error('x'), { code: 17 }]) {
    expect(SteleError.is(thrown)).toBe(false);
    expect(RefusedError.is(thrown)).toBe(false);
  }
});

test('the guide has each error of the library, with its code', async () => {
  const guide = await readFile(join(import.meta.dirname, '../../docs/GUIDE.md'), 'utf8');
  const documented = [...guide.matchAll(/^\| `(\w+Error)` +\| `(STELE_\w+)`/gm)].map(([, name, code]) => [name, code]);
  const exported = Object.entries(library).filter(([name]) => name.endsWith('Error') && name !== 'SteleError');
  const codes = exported.map(([name, Kind]) => [name, (Kind as typeof SteleError).code]);
  expect(documented.sort()).toEqual(codes.sort());
});
