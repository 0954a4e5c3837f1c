import { expect, test } from 'vitest';
import { excusesIn } from './checker.ts';
import { HARMLESS } from './harmless.ts';
import { mutatedFiles, selectedIn } from './source-file.ts';

test('every function that is selected for mutation exists', () => {
  for (const path of mutatedFiles()) expect(() => selectedIn(path)).not.toThrow();
});

test('every reason for a harmless mutant quotes code that is still there, and selected', () => {
  const selected = new Map(mutatedFiles().map((path) => [path, selectedIn(path)]));
  const stale = excusesIn(HARMLESS).filter(({ path, name, change }) => {
    const [quoted = change] = change.split(' ⟶ ');
    return !selected.get(path)?.some((one) => one.name === name && one.code.includes(quoted));
  });
  expect(stale).toEqual([]);
});
