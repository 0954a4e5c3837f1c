import { expect, test, vi } from 'vitest';
import { BadInputError } from '../../src/index.ts';
import { claim, elect, idempotentEndpoint, runIdempotent } from '../../src/recipes/index.ts';
import { createMemoryRegisters } from '../../src/testing/index.ts';

const PATIENT = { timeoutMs: 60_000 };
const request = () => new Request('http://shop/pay', { method: 'POST', headers: { 'Idempotency-Key': 'k' } });

test.each(['', ' ', 'undefined', 'null', 'NaN', '[object Object]', '[object Promise]'])(
  'the identity %j is refused before anything is written or run',
  async (id) => {
    await using registers = createMemoryRegisters(PATIENT);
    const write = vi.spyOn(registers, 'write');
    const handler = vi.fn(() => new Response('paid'));
    const calls = {
      owner: () => claim(registers, 'users.ada', id),
      candidate: () => elect(registers, 'billing', id),
      caller: () => runIdempotent(registers, { scope: 'pay', caller: id, key: 'k', payload: 1 }, handler),
      callerOf: () => idempotentEndpoint(registers, { scope: 'pay', callerOf: () => id }, handler)(request()),
    };
    for (const [option, call] of Object.entries(calls)) {
      const refusal = { code: BadInputError.code, message: expect.stringContaining(option) };
      await expect(call(), option).rejects.toMatchObject(refusal);
    }
    expect(handler).not.toHaveBeenCalled();
    expect(write).not.toHaveBeenCalled();
  },
);

test.each(['0', 'user/null', 'Null'])('%j is an identity', async (owner) => {
  await using registers = createMemoryRegisters(PATIENT);
  expect(await claim(registers, 'users.ada', owner)).toEqual({ owner, isOurs: true });
});

test('a name that has an empty owner stays taken', async () => {
  await using registers = createMemoryRegisters(PATIENT);
  await registers.write('users.ada', '');
  expect(await claim(registers, 'users.ada', 'account-17')).toEqual({ owner: '', isOurs: false });
});
