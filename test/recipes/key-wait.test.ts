import { expect, onTestFinished, test } from 'vitest';
import { BadInputError, ValueError, WaitTimeoutError } from '../../src/index.ts';
import { withIdempotencyKey } from '../../src/recipes/index.ts';
import { createMemoryRegisters } from '../../src/testing/index.ts';

const again = async () => 'again';

/** Returns registers on which the handler of the key `a` runs until `finish` is called. */
async function occupied() {
  const registers = createMemoryRegisters();
  onTestFinished(() => registers[Symbol.asyncDispose]());
  const finish = await new Promise<(result: string) => void>((begin) => {
    withIdempotencyKey(registers, 'a', () => new Promise<string>(begin)).catch(() => undefined);
  });
  return { registers, finish };
}

test('timeoutMs ends the wait for another call, and calling again gets its result', async () => {
  const { registers, finish } = await occupied();
  await expect(withIdempotencyKey(registers, 'a', again, { timeoutMs: 20 })).rejects.toThrow(WaitTimeoutError);
  finish('first');
  expect(await withIdempotencyKey(registers, 'a', again)).toBe('first');
});

test('a signal ends the wait, and no handler starts once it is aborted', async () => {
  const { registers } = await occupied();
  const signal = AbortSignal.timeout(50);
  await expect(withIdempotencyKey(registers, 'a', again, { signal })).rejects.toMatchObject({ name: 'TimeoutError' });
  await expect(withIdempotencyKey(registers, 'b', again, { signal })).rejects.toBe(signal.reason);
});

test('the claim of another key is never taken for a result', async () => {
  const { registers } = await occupied();
  await expect(withIdempotencyKey(registers, 'a.claim.1', again)).rejects.toThrow(ValueError);
});

test('a result may begin like a claim', async () => {
  const result = { 'stele/recipes': 1 };
  expect(await withIdempotencyKey(createMemoryRegisters(), 'a', async () => result)).toEqual(result);
});

test.each([null, 5, { 'stele/recipes': 1 }])('the result %j in the place of a claim is skipped', async (value) => {
  const registers = createMemoryRegisters();
  await registers.write('a.claim.1', value);
  expect(await withIdempotencyKey(registers, 'a', again)).toBe('again');
});

test('an invalid timeoutMs is refused', async () => {
  const { registers } = await occupied();
  await expect(withIdempotencyKey(registers, 'b', again, { timeoutMs: Number.NaN })).rejects.toThrow(BadInputError);
});

test.each([{ outcome: 'refused' }, { outcome: 'unknown', takesEffect: true }] as const)(
  'a claim that is $outcome once is repeated, and the handler runs',
  async (fault) => {
    const registers = createMemoryRegisters();
    onTestFinished(() => registers[Symbol.asyncDispose]());
    registers.failNextWrite(fault);
    expect(await withIdempotencyKey(registers, 'a', again)).toBe('again');
  },
);
