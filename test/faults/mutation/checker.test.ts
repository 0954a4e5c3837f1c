import { expect, test } from 'vitest';
import { check, excusesIn, type Mutant } from './checker.ts';

const EXCUSE = { path: 'roles/a.ts', name: 'A.b', change: 'x < y ⟶ x <= y' };
const EXCUSES = excusesIn({ 'roles/a.ts': { 'A.b': [['They are never equal.', 'x < y ⟶ x <= y']] } });
const mutant = (outcome: Mutant['outcome'], over = {}): Mutant => ({ ...EXCUSE, line: 1, outcome, ...over });

test('a reason excuses one mutant, and not a second one that looks the same', () => {
  const [first, second] = [mutant('survived'), mutant('not covered')];
  expect(check([first, second], EXCUSES)).toEqual({ harmless: [first], unexplained: [second], unused: [] });
});

test.each([{ path: 'roles/b.ts' }, { name: 'A.c' }, { change: 'x < y ⟶ true' }])(
  'a reason does not excuse a mutant with %o',
  (over) => {
    expect(check([mutant('survived', over)], EXCUSES).unexplained).toHaveLength(1);
  },
);

test('a reason for a mutant that the tests notice is left over', () => {
  const noticed = [mutant('killed'), mutant('timed out')];
  expect(check(noticed, EXCUSES)).toEqual({ harmless: [], unexplained: [], unused: [EXCUSE] });
});
