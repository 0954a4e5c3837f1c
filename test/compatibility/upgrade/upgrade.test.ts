import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { IS_LONG } from '../../support/long.ts';
import { LAST_VERSION } from '../releases/last-release.ts';
import { builtRelease } from './releases.ts';
import { rollUpgrade } from './rolling.ts';

const ROOT = fileURLToPath(new URL('../../../', import.meta.url));
/**
 * The first release that takes part in a rolling upgrade, the last without floors, one without regions, and those
 * with them.
 */
const VERSIONS = ['0.1.3', '0.1.4', '0.2.1', '0.4.1', '0.5.0', '0.6.0', '0.7.0', '0.8.0'] as const;
/** The releases that must also serve from the stores that this code has used. */
const WITH_RETURN = [LAST_VERSION, '0.10.0'] as const;

test.each(IS_LONG ? [...VERSIONS, ...WITH_RETURN] : WITH_RETURN.slice(-1))(
  'members of %s are replaced one at a time, and every write and read is right',
  { timeout: 540_000 },
  async (version) => {
    const folder = await builtRelease(version);
    const lines: string[] = [];
    const isWithReturn = WITH_RETURN.some((one) => one === version);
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
