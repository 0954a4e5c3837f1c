import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { OUTCOME_HEADER } from '../../src/common/contract/headers.ts';
import { RetiredError, UnknownOutcomeError } from '../../src/index.ts';
import { RuleLog } from '../../src/node/retire/rule-log.ts';
import { createMemoryRegisters, type TestRegisters } from '../../src/testing/index.ts';
import { MemoryCluster } from '../../src/testing/memory-cluster.ts';
import { inLaterTurn } from '../../src/testing/real-time.ts';
import { createTestRegisters } from '../../src/testing/test-registers.ts';

/* The result of a user's test must depend neither on the time of day nor on the load of the machine. */

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;

afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

async function writeUnderKeep(registers: TestRegisters): Promise<string> {
  const name = `days.${new Date().toISOString().slice(0, 10)}`;
  await registers.retire('days', { keep: '1d' });
  await registers.write(name, 1);
  return name;
}

test('names expire although a mark is in the middle of a move when time passes', async () => {
  await using registers = createMemoryRegisters();
  await registers.passTime(HOUR_MS - (Date.now() % HOUR_MS) + 55 * MINUTE_MS);
  const name = await writeUnderKeep(registers);
  let proceed = () => {};
  const append = vi.spyOn(RuleLog.prototype, 'append').mockImplementationOnce(async function (this: RuleLog, rules) {
    await new Promise<void>((resolve) => (proceed = resolve));
    return await this.append(rules);
  });
  // The mark moves at the full hour.
  await registers.passTime(10 * MINUTE_MS);
  await expect.poll(() => append).toHaveBeenCalled();
  const passed = registers.passTime(96 * HOUR_MS);
  for (let turn = 0; turn < 3; turn += 1) await new Promise<void>(inLaterTurn);
  proceed();
  await passed;
  await expect(registers.read(name)).rejects.toThrow(RetiredError);
});

test('they expire by a fake clock that replaces the method `performance.now`, as Sinon does', async () => {
  await using registers = createMemoryRegisters();
  const name = await writeUnderKeep(registers);
  for (const clock of [Date, performance]) {
    const laterMs = clock.now() + 96 * HOUR_MS;
    vi.spyOn(clock, 'now').mockReturnValue(laterMs);
  }
  await expect(registers.read(name)).rejects.toThrow(RetiredError);
});

/** Returns registers whose member gives up the first request and refuses the second, as it does on a busy machine. */
function slowAtFirst() {
  const cluster = new MemoryCluster();
  const request = vi.spyOn(cluster.connection, 'request');
  for (const outcome of ['unknown', 'refused'])
    request.mockResolvedValueOnce({ data: new Uint8Array(), headers: new Map([[OUTCOME_HEADER, outcome]]) } as never);
  const registers = createTestRegisters(cluster, { timeoutMs: 100 }, () => cluster.close());
  onTestFinished(async () => await registers[Symbol.asyncDispose]());
  return { registers, request };
}

test('under fake timers, a write that a slow member gives up or refuses is sent again', async () => {
  vi.useFakeTimers();
  const { registers } = slowAtFirst();
  await registers.loseMajority();
  await registers.restoreMajority();
  expect(await registers.write('a', 1)).toMatchObject({ outcome: 'won' });
});

test('it is not sent again while the test has taken the majority away', async () => {
  vi.useFakeTimers();
  const { registers, request } = slowAtFirst();
  await registers.loseMajority();
  await expect(registers.write('a', 1)).rejects.toThrow(UnknownOutcomeError);
  expect(request).toHaveBeenCalledOnce();
});
