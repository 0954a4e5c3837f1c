import { expect, test } from 'vitest';
import { commit, fateOf } from '../../src/recipes/index.ts';
import { createMemoryRegisters } from '../../src/testing/index.ts';

const failed = () => new Response('down', { status: 500 });

test.each<[string, string, () => Promise<unknown>]>([
  ['false', 'aborted', async () => false],
  ['false among others', 'aborted', () => Promise.all([true, false])],
  ['false in a group of services', 'aborted', () => Promise.all([true, Promise.all([true, false])])],
  ['a settled rejection', 'aborted', () => Promise.allSettled([true, Promise.reject(new Error('declined'))])],
  ['a settled false', 'aborted', () => Promise.allSettled([true, false])],
  ['a response with status 500', 'aborted', async () => failed()],
  ['a settled response with status 500', 'aborted', () => Promise.allSettled([new Response(), failed()])],
  ['no value', 'committed', async () => undefined],
  ['other values', 'committed', () => Promise.all([true, undefined, null, 0, '', new Response(), { paid: false }])],
  ['settled successes', 'committed', () => Promise.allSettled([true, undefined, new Response()])],
])('after %s, a transaction is %s', async (_, fate, prepare) => {
  await using registers = createMemoryRegisters({ timeoutMs: 60_000 });
  expect(await commit(registers, 'orders.17', prepare())).toBe(fate);
  expect(await fateOf(registers, 'orders.17', 60_000)).toBe(fate);
});
