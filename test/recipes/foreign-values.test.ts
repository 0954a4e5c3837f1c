import { expect, test } from 'vitest';
import { ValueError } from '../../src/index.ts';
import { claim, runOnce, SharedLog } from '../../src/recipes/index.ts';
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
