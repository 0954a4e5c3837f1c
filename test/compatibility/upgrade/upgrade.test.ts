import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { IS_LONG } from '../../support/long.ts';
import { LAST_VERSION } from '../releases/last-release.ts';
import { builtRelease } from './releases.ts';
import { rollUpgrade } from './rolling.ts';

const ROOT = fileURLToPath(new URL('../../../', import.meta.url));
/**
 * The first release that takes part in a rolling upgrade, the last without floors, one without regions, one with them,
 * and the last two.
 */
const VERSIONS = ['0.1.3', '0.1.4', '0.2.1', '0.4.1', '0.5.0', '0.6.0', '0.7.0', '0.8.0', LAST_VERSION] as const;

test.each(VERSIONS.filter((version) => IS_LONG || version === LAST_VERSION))(
  'members of %s are replaced one at a time, and every write and read is right',
  { timeout: 540_000 },
  async (version) => {
    const folder = await builtRelease(version);
    const lines: string[] = [];
    // The last release must also serve from the stores that this one has used.
    const isWithReturn = version === LAST_VERSION;
    const problems = await rollUpgrade({
      from: { name: 'earlier', folder },
      to: { name: 'this', folder: ROOT },
      perSecond: 50,
      isWithReturn,
      report: (line) => lines.push(line),
    });
    expect(problems).toEqual([]);
    expect(lines).toHaveLength(isWithReturn ? 9 : 3);
  },
);
