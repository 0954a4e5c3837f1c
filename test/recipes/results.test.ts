import { deserialize, serialize } from 'node:v8';
import { describe, expect, test, vi } from 'vitest';
import type { Registers } from '../../src/index.ts';
import { runIdempotent, runOnce, withIdempotencyKey } from '../../src/recipes/index.ts';
import { createMemoryRegisters } from '../../src/testing/index.ts';

const PATIENT = { timeoutMs: 60_000 };
const META = Symbol('meta');

class Row {
  readonly id = 17;
  readonly [META] = 'orders';
}

class Model {
  readonly #columns = { ids: [undefined, -0], [META]: 1 };
  readonly [META] = 'orders';
  toJSON() {
    return this.#columns;
  }
}

type Recipe = (registers: Registers, work: () => Promise<object>) => Promise<unknown>;

describe.each<[string, Recipe]>([
  ['runOnce', (registers, work) => runOnce(registers, 'job', 'a', work)],
  ['withIdempotencyKey', (registers, work) => withIdempotencyKey(registers, 'pay.k', work)],
  [
    'runIdempotent',
    async (registers, work) =>
      (await runIdempotent(registers, { scope: 'pay', caller: 'ann', key: 'k', payload: 1 }, work)).result,
  ],
])('%s', (_, run) => {
  test.each<[string, object]>([
    ['undefined in an array', [undefined, 1, { sent: [undefined] }]],
    ['holes in an array', new Array(2)],
    ['a symbol as a key', { rows: [{ id: 17, [META]: 1 }, new Row()], at: new Date(0) }],
    ['both behind toJSON', new Model()],
  ])('keeps a result with %s as JSON.stringify does', async (_what, result) => {
    await using registers = createMemoryRegisters(PATIENT);
    const work = vi.fn(async () => result);
    for (const _call of [1, 2]) expect(await run(registers, work)).toStrictEqual(JSON.parse(JSON.stringify(result)));
    expect(work).toHaveBeenCalledOnce();
  });

  test.each<[string, object]>([
    ['Map', [undefined, Object.assign(new Map([[1, 2]]), { [META]: 1 })]],
    ['Error', [Object.assign(new Error('no paper'), { code: 5, [META]: 1 })]],
    ['NaN', [undefined, Number.NaN]],
  ])('does not keep a result whose %s JSON would lose', async (_what, result) => {
    await using registers = createMemoryRegisters(PATIENT);
    await run(registers, async () => result).catch(() => undefined);
    await expect(run(registers, async () => [])).rejects.toThrow(/result/);
  });

  test('leaves a result as it is for a codec that can hold it', async () => {
    await using registers = createMemoryRegisters({ ...PATIENT, codec: { encode: serialize, decode: deserialize } });
    expect(await run(registers, async () => [undefined])).toStrictEqual([undefined]);
  });
});
