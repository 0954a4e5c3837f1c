import fc from 'fast-check';
import { expect, test } from 'vitest';
import { AnnouncedNames } from '../../src/core/announcer/announced-names.ts';

const KEPT = 8;
const BATCH_MAX = 5;
const steps = fc.array(
  fc.oneof({ weight: 8, arbitrary: fc.nat(BATCH_MAX) }, fc.constantFrom('look up' as const, 'clear' as const)),
  { size: 'large' },
);

test('has the latest names, a bounded number of earlier ones and no others, whenever it is asked', () => {
  const holds = fc.property(steps, (drawn) => {
    const names = new AnnouncedNames(KEPT);
    const added: string[] = [];
    let cleared = 0;
    for (const step of drawn) {
      if (step === 'clear') {
        names.clear();
        cleared = added.length;
      } else if (step === 'look up') {
        const known = added.filter((name) => names.has(name));
        expect(known.slice(-KEPT)).toEqual(added.slice(cleared).slice(-KEPT));
        expect(known.length).toBeLessThanOrEqual(Math.min(2 * KEPT, added.length - cleared));
        expect(['', 'a', `a.${added.length}`].filter((name) => names.has(name))).toEqual([]);
      } else {
        const batch = Array.from({ length: step }, (_, at) => `a.${added.length + at}`);
        names.add(batch);
        added.push(...batch);
      }
    }
  });
  fc.assert(holds, { seed: 1 });
});
