import { expect, test } from 'vitest';
import { isTooOld, SESSION_PREFIX } from '../../src/protocol/capabilities.ts';

const DIGITS = '0a1b2c3d4e5f6a7b';

test.each([
  ['0.1', '', true],
  ['0.2', '6-', true],
  ['0.3', '6-s', true],
  ['0.10', '6-sr', false],
  ['this release', SESSION_PREFIX, false],
])('a session of %s, which begins with "%s", is too old: %s', (_, prefix, isOld) => {
  expect(isTooOld(prefix + DIGITS)).toBe(isOld);
});
