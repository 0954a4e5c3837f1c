import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { LAST_VERSION } from '../releases/last-release.ts';
import { builtRelease } from './releases.ts';
import { rollUpgrade } from './rolling.ts';

const ROOT = fileURLToPath(new URL('../../../', import.meta.url));

test('members of the last release are replaced one at a time, and back, and every write and read is right', {
  timeout: 540_000,
}, async () => {
  const lines: string[] = [];
  const problems = await rollUpgrade({
    from: { name: 'earlier', folder: await builtRelease(LAST_VERSION) },
    to: { name: 'this', folder: ROOT },
    perSecond: 50,
    isWithReturn: true,
    report: (line) => lines.push(line),
  });
  expect(problems).toEqual([]);
  expect(lines).toHaveLength(9);
});
