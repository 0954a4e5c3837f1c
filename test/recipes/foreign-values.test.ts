import { describe, expect, test } from 'vitest';
import { ValueError } from '../../src/index.ts';
import { claim, runIdempotent, runOnce, SharedLog } from '../../src/recipes/index.ts';
import { createMemoryRegisters } from '../../src/testing/index.ts';
import { mustNotRun } from './outages/outage.ts';

/* Registers of a recipe that somebody has written by hand. */

const PATIENT = { timeoutMs: 60_000 };
const bytesOf = (text: string) => new TextEncoder().encode(text);

test.each(['{error:given up}', '', '"given up"', 'null', '[]', '{"eror":"given up"}'])(
  'a job whose end is %j has no result',
  async (text) => {
    await using registers = createMemoryRegisters(PATIENT);
    await registers.write('job.ended', bytesOf(text));
    const error = { code: ValueError.code, register: 'job.ended', bytes: bytesOf(text) };
    await expect(runOnce(registers, 'job', 'a', async () => 1)).rejects.toMatchObject(error);
    await expect(runOnce(registers, 'job', 'b', mustNotRun)).rejects.toMatchObject(error);
  },
);

test.each(['account-17', '{"id":17}', 'null'])('a name whose value is %j has no owner', async (text) => {
  await using registers = createMemoryRegisters(PATIENT);
  await registers.write('users.ada', bytesOf(text));
  const error = { code: ValueError.code, register: 'users.ada', bytes: bytesOf(text) };
  await expect(claim(registers, 'users.ada', 'account-17')).rejects.toMatchObject(error);
});

test.each(['note', '"note"'])('a position of a log whose value is %j has no entries', async (text) => {
  await using registers = createMemoryRegisters(PATIENT);
  await registers.write('ledger.0', bytesOf(text));
  const log = new SharedLog<string>(registers, 'ledger');
  expect(await log.append(['a'])).toEqual([1]);
  const error = { code: ValueError.code, register: 'ledger.0', bytes: bytesOf(text) };
  await expect(log.read().next()).rejects.toMatchObject(error);
  expect((await log.read(1).next()).value).toEqual({ position: 1, entry: 'a' });
});

describe.each(['done', '', 'null', '5', '[]', '{"reslt":1}'])('a key whose step is %j has no result', (text) => {
  const options = { scope: 'payments', caller: 'ada', key: 'k', payload: 1 };
  const errorAt = (register: string) => ({ code: ValueError.code, register, bytes: bytesOf(text) });

  test('in the place of the end', async () => {
    await using registers = createMemoryRegisters(PATIENT);
    const written = Promise.withResolvers<string>();
    const running = runIdempotent(registers, options, async ({ id }) => {
      await registers.write(`payments.${id}.2`, bytesOf(text));
      written.resolve(`payments.${id}.2`);
      return 'paid';
    });
    const error = errorAt(await written.promise);
    await expect(running).rejects.toMatchObject(error);
    await expect(runIdempotent(registers, options, mustNotRun)).rejects.toMatchObject(error);
  });

  test('in the place of the claim', async () => {
    await using elsewhere = createMemoryRegisters(PATIENT);
    const { id } = await runIdempotent(elsewhere, options, () => 'paid');
    await using registers = createMemoryRegisters(PATIENT);
    await registers.write(`payments.${id}.1`, bytesOf(text));
    await expect(runIdempotent(registers, options, mustNotRun)).rejects.toMatchObject(errorAt(`payments.${id}.1`));
  });
});
