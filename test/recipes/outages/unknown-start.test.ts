import { expect, test, vi } from 'vitest';
import { UnknownOutcomeError } from '../../../src/index.ts';
import { runOnce } from '../../../src/recipes/index.ts';
import { createMemoryRegisters, type TestRegisters } from '../../../src/testing/index.ts';
import { mustNotRun } from './outage.ts';

const PATIENT = { timeoutMs: 60_000 };
const WAITING = { timeoutMs: 10_000 };

async function failToStart(registers: TestRegisters, takesEffect: boolean): Promise<void> {
  registers.failNextWrite({ outcome: 'unknown', takesEffect });
  await expect(runOnce(registers, 'job', 'a', mustNotRun)).rejects.toThrow(UnknownOutcomeError);
}

test.each([[[true]], [[false]], [[false, true, true]]])(
  'one of the next calls runs a job whose starts were unknown (they took effect: %j)',
  async (effects) => {
    await using registers = createMemoryRegisters(PATIENT);
    for (const takesEffect of effects) await failToStart(registers, takesEffect);
    const work = vi.fn(async () => 'done');
    const run = () => runOnce(registers, 'job', 'a', work, WAITING);
    expect([...(await Promise.all([run(), run()])), await run()]).toEqual(['done', 'done', 'done']);
    expect(work).toHaveBeenCalledOnce();
  },
);

test('an unknown start that has lost gives no right to the job', async () => {
  await using registers = createMemoryRegisters(PATIENT);
  await registers.write('job.started', 'a');
  await failToStart(registers, true);
  const work = vi.fn(async () => 'again');
  await expect(runOnce(registers, 'job', 'a', work, { timeoutMs: 500 })).rejects.toThrow();
  expect(work).not.toHaveBeenCalled();
});

test('a job that was given up after its unknown start does not run', async () => {
  await using registers = createMemoryRegisters(PATIENT);
  await failToStart(registers, true);
  await registers.write('job.ended', { error: 'given up' });
  const work = vi.fn(async () => 'done');
  await expect(runOnce(registers, 'job', 'a', work)).rejects.toThrow('given up');
  expect(work).not.toHaveBeenCalled();
});
