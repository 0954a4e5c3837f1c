import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { SeldomSearchedNames } from '../../src/common/seldom-searched.ts';

const anyKept = fc.integer({ min: 1, max: 600 });
const anyCountsBetweenLookups = fc.array(fc.integer({ min: 0, max: 2_000 }), { minLength: 1, maxLength: 5 });

test('the latest names are remembered, and at most twice as many, however seldom it is searched', async () => {
  await fc.assert(
    fc.property(anyKept, anyCountsBetweenLookups, (kept, counts) => {
      const recent = new SeldomSearchedNames(kept);
      const names: string[] = [];
      for (const count of counts) {
        const added = Array.from({ length: count }, (_, index) => `a ${names.length + index}`);
        for (const name of added) recent.add(name);
        names.push(...added);
        expect(names.slice(-kept).filter((name) => !recent.has(name))).toEqual([]);
        expect(names.filter((name) => recent.has(name)).length).toBeLessThanOrEqual(2 * kept);
        expect(['', 'a', '1', `a ${names.length}`].filter((name) => recent.has(name))).toEqual([]);
      }
    }),
    { seed: 1 },
  );
});
