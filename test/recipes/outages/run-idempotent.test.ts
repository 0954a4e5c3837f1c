import { expect, test, vi } from 'vitest';
import { RefusedError, type Registers } from '../../../src/index.ts';
import { type IdempotencyOptions, problemOf, runIdempotent } from '../../../src/recipes/index.ts';
import { createMemoryRegisters } from '../../../src/testing/index.ts';
import { longTest } from '../../support/long.ts';
import { undo } from '../../support/undo.ts';
import { caught, mustNotRun, NOTHING_STARTED, startWorld } from './outage.ts';

const call = (registers: Registers, handler: () => unknown, options: Partial<IdempotencyOptions> = {}) =>
  runIdempotent(registers, { scope: 'pay', caller: 'ann', key: 'k', payload: 1, ...options }, handler);

function inMemory() {
  const registers = createMemoryRegisters({ timeoutMs: 30_000 });
  undo.add(() => registers[Symbol.asyncDispose]());
  return registers;
}

test.each([undefined, 600_000])('a slow handler has a whole lease to write (leaseMsMax: %s)', async (leaseMsMax) => {
  const registers = inMemory();
  const write = registers.write.bind(registers);
  const handler = async () => {
    await registers.passTime(40_000);
    registers.failNextWrite({ outcome: 'refused', pattern: 'pay.*.2' });
    vi.spyOn(registers, 'write').mockImplementation((...given) =>
      write(...given).finally(() => registers.passTime(5_000)),
    );
    return 'paid';
  };
  expect(await call(registers, handler, { leaseMsMax })).toMatchObject({ result: 'paid', isReplay: false });
});

longTest('a call that gives up says that the handler ran, and the next one writes the result', async () => {
  const { registers, begin, end } = await startWorld('the members');
  const first = await caught(call(registers, () => begin().then(() => 'paid'), { leaseMs: 1 }));
  expect(first).toMatchObject({ code: 'STELE_UNKNOWN', message: expect.stringMatching(/handler .* ran/) });
  expect(String(first)).not.toMatch(NOTHING_STARTED);
  await end();
  expect(await call(registers, mustNotRun)).toMatchObject({ result: 'paid', attempt: 1 });
});

test('a call whose connection is closed after the run is unknown, and still answered with 503', async () => {
  const { registers, connection } = await startWorld('the members');
  const error = await caught(call(registers, () => connection.close()));
  expect(error).toMatchObject({ code: 'STELE_UNKNOWN', cause: expect.any(RefusedError) });
  expect(problemOf(error)?.status).toBe(503);
});

test('a runner that was taken over, and cannot read the result of its successor, is unknown', async () => {
  const { registers, other, begin } = await startWorld('the members');
  const { write } = registers;
  const slow = async () => {
    await new Promise<void>((running) => void call(other, () => new Promise(() => running()), { waitMs: 60_000 }));
    registers.write = (...given) => write(...given).finally(begin);
  };
  expect(await caught(call(registers, slow, { leaseMs: 1, leaseMsMax: 1 }))).toMatchObject({ code: 'STELE_UNKNOWN' });
});

test('the runner gets a result that is too large, although NATS went down, and nobody runs again', async () => {
  const { registers, other, begin } = await startWorld('NATS');
  const large = 'x'.repeat(70_000);
  const { result, isReplay } = await call(registers, () => begin(1).then(() => large));
  expect([result === large, isReplay]).toEqual([true, false]);
  await expect(call(other, mustNotRun)).rejects.toMatchObject({ code: 'STELE_RESULT_NOT_KEPT' });
});
