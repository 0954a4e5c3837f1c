import { rm } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { buildRelease, commitIn } from './release.ts';
import { rollUpgrade } from './rolling.ts';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));
/** The first release whose members take part in a rolling upgrade, the last one without floors, and the last one. */
const [FIRST, WITHOUT_FLOORS, LAST] = await Promise.all(['60744a5', 'fa7fa9c', '78b7f9b'].map(commitIn));

test.skipIf(FIRST === undefined).each([
  ['0.1.3', FIRST],
  ['0.1.4', WITHOUT_FLOORS],
  ['0.2.1', LAST],
])(
  'members of %s are replaced one at a time, and every write and read is right (needs the history)',
  async (_, commit) => {
    const folder = await buildRelease(commit ?? '');
    const lines: string[] = [];
    try {
      const problems = await rollUpgrade({
        from: { name: 'earlier', folder },
        to: { name: 'this', folder: ROOT },
        perSecond: 50,
        isWithReturn: false,
        report: (line) => lines.push(line),
      });
      expect(problems).toEqual([]);
      expect(lines).toHaveLength(3);
    } finally {
      await rm(folder, { recursive: true });
    }
  },
);
