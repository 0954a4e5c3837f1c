import { join } from 'node:path';
import { expect, test } from 'vitest';
import * as now from '../../../src/recipes/index.ts';
import { createMemoryRegisters } from '../../../src/testing/index.ts';
import { builtRelease } from './releases.ts';

type Recipes = typeof now;

test.each([Buffer.from('{"error":1}'), Uint8Array.of(255), Buffer.alloc(20_000, 200)])(
  'the recipes of 0.4.1 read bytes that this release stored as they read their own (%#)',
  async (bytes) => {
    const old: Recipes = await import(join(await builtRelease('0.4.1'), 'dist/recipes/index.js'));
    await using registers = createMemoryRegisters({ timeoutMs: 60_000 });
    const use = async ({ runOnce, runIdempotent, SharedLog }: Recipes, name: string) => {
      const log = new SharedLog(registers, `logs.${name}`);
      const keyed = { scope: name, caller: 'ann', key: 'k', payload: 1 };
      return [
        await runOnce(registers, `jobs.${name}`, 'worker', async () => bytes).catch(String),
        (await runIdempotent(registers, keyed, () => bytes)).result,
        await log.append([bytes]).then(
          () => log.read().next(),
          ({ code }) => code,
        ),
      ];
    };
    const own = await use(old, 'old');
    await use(now, 'now');
    expect(await use(old, 'now')).toStrictEqual(own);
    expect(await use(now, 'old')).toStrictEqual(own);
  },
);
