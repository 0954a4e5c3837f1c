import { expect, onTestFinished, test, vi } from 'vitest';
import { BadInputError, RefusedError, RetiredError, UnknownOutcomeError } from '../../src/index.ts';
import { createMemoryRegisters, type WriteFault } from '../../src/testing/index.ts';
import { startText } from '../docs/page.ts';

const DAY_MS = 86_400_000;

test('each call makes registers of its own', async () => {
  await using one = createMemoryRegisters();
  await using other = createMemoryRegisters();
  await one.write('a', 1, { opId: 'op-1' });
  expect(await other.read('a')).toBeUndefined();
  other.failNextWrite({ outcome: 'refused' });
  await expect(other.write('a', 1, { opId: 'op-1' })).rejects.toThrow(RefusedError);
});

test('they work under fake timers', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  await using registers = createMemoryRegisters();
  const outcomes = await Promise.all(['a', 'b', 'a'].map((name) => registers.write(name, 1)));
  expect(outcomes.map(({ outcome }) => outcome)).toEqual(['won', 'won', 'lost']);
  expect(await registers.read('c')).toBeUndefined();
});

test('a write that was given up without a majority is published when that is back', async () => {
  await using registers = createMemoryRegisters();
  await registers.loseMajority();
  await expect(registers.write('late', 1, { timeoutMs: 50 })).rejects.toThrow(UnknownOutcomeError);
  await registers.restoreMajority();
  expect(await registers.decisions()[Symbol.asyncIterator]().next()).toMatchObject({ value: { name: 'late' } });
});

test('with a majority a request does not time out while the process is busy', async () => {
  await using registers = createMemoryRegisters({ timeoutMs: 1 });
  await registers.read('a');
  setImmediate(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20));
  expect(await registers.write('a', 1)).toMatchObject({ outcome: 'won' });
});

test('a fault that is to take effect waits until the write has', async () => {
  await using registers = createMemoryRegisters({ timeoutMs: 30_000, tryTimeoutMs: 20 });
  await registers.loseMajority();
  registers.failNextWrite({ outcome: 'unknown', takesEffect: true });
  setTimeout(() => void registers.restoreMajority(), 100);
  await expect(registers.write('a', 1)).rejects.toThrow(/failNextWrite/);
  expect(await registers.read('a')).toBe(1);
});

test('invalid options and faults are refused', async () => {
  expect(() => createMemoryRegisters({ timeoutMs: 0 })).toThrow(BadInputError);
  await using registers = createMemoryRegisters();
  for (const fault of [undefined, 'refused', { outcome: 'unknown' }, { outcome: 'refused', pattern: 'a b' }]) {
    expect(() => registers.failNextWrite(fault as WriteFault)).toThrow(BadInputError);
  }
  expect(await registers.write('a', 1)).toMatchObject({ outcome: 'won' });
});

test('a process that forgets to dispose of them ends', async () => {
  const running = await startText(`
    import { createMemoryRegisters } from 'stele/testing';
    console.log((await createMemoryRegisters().write('a', 1)).outcome);
  `);
  expect(await running.ended).toMatchObject({ code: 0, stdout: 'won\n', stderr: '' });
});

test('time passes for the whole process, until the registers are disposed of', async () => {
  const globals = [Date, performance];
  const [beforeMs, monotonicMs] = [Date.now(), performance.now()];
  {
    await using registers = createMemoryRegisters();
    for (const durationMs of [-1, 0.5, Number.NaN, 1e15, '1d'])
      await expect(registers.passTime(durationMs as number)).rejects.toThrow(BadInputError);
    await registers.passTime(1e9);
    await registers.passTime(1e9);
    expect(Math.min(Date.now(), Date.parse(new Date().toISOString()))).toBeGreaterThanOrEqual(beforeMs + 2e9);
    expect(performance.now()).toBeGreaterThanOrEqual(monotonicMs + 2e9);
    expect(new Date(5)).toStrictEqual(new (globals[0] as DateConstructor)(5));
    expect(performance.mark('works').name).toBe('works');
  }
  expect(Date === globals[0] && performance === globals[1]).toBe(true);
});

/** Puts the real clocks back after a test, because other files share this process. */
function restoreClocksAfterwards(): void {
  const real = { Date, performance };
  const [dateNow, performanceNow] = [Date.now, performance.now];
  onTestFinished(() => {
    vi.useRealTimers();
    Object.assign(globalThis, real);
    Date.now = dateNow;
    performance.now = performanceNow;
  });
}

test.each(['Date', 'performance'] as const)('a test may wrap `%s.now` after time has passed', async (name) => {
  restoreClocksAfterwards();
  const startMs = globalThis[name].now();
  const passedDays = () => Math.round((globalThis[name].now() - startMs) / DAY_MS);
  await using registers = createMemoryRegisters();
  await registers.passTime(DAY_MS);
  const found = globalThis[name].now;
  globalThis[name].now = () => found() + 10 * DAY_MS;
  expect(passedDays()).toBe(11);
  globalThis[name].now = found;
  expect(passedDays()).toBe(1);
  await registers[Symbol.asyncDispose]();
  expect(passedDays()).toBe(0);
});

test('names under a keep expire when a fake date is set, also after time has passed otherwise', async () => {
  restoreClocksAfterwards();
  const RealDate = Date;
  await using registers = createMemoryRegisters();
  await registers.passTime(1_000);
  vi.useFakeTimers({ now: new Date('2020-03-01') });
  await registers.retire('days', { keep: '7d' });
  await registers.write('days.2020-03-01', 1);
  vi.setSystemTime(new Date('2020-03-07'));
  expect(await registers.read('days.2020-03-01')).toBe(1);
  vi.setSystemTime(new Date('2020-03-10'));
  await expect(registers.read('days.2020-03-01')).rejects.toThrow(RetiredError);
  // In this order the fake timers put the shifted clock back.
  await registers[Symbol.asyncDispose]();
  vi.useRealTimers();
  expect(Date.now()).toBeLessThanOrEqual(RealDate.now());
});

test.each([
  { retired: ['a'], expected: ['p.b.0', 'p.b.1', 'p.b.2', 'p.c.0'], hasMore: true },
  { retired: ['a.1', 'b'], expected: ['p.a.0', 'p.a.2', 'p.c.0', 'p.c.1'], hasMore: true },
  { retired: ['a', 'b'], expected: ['p.c.0', 'p.c.1', 'p.c.2'], hasMore: false },
])('a page is filled up if $retired are retired after they were listed', async ({ retired, expected, hasMore }) => {
  await using registers = createMemoryRegisters();
  for (const name of ['a', 'b', 'c']) for (const index of [0, 1, 2]) await registers.write(`p.${name}.${index}`, 1);
  const find = registers.find.bind(registers);
  let retiring: Promise<unknown> | undefined;
  vi.spyOn(registers, 'find').mockImplementation(async (...given) => {
    retiring ??= Promise.all(retired.map((name) => registers.retire(`p.${name}`)));
    await retiring;
    return await find(...given);
  });
  const page = registers.list('p.>', { limit: 4, values: true });
  const names: string[] = [];
  for await (const { name } of page) names.push(name);
  expect([names, await page.hasMore()]).toEqual([expected, hasMore]);
});

test('a wrapper can read every property of their prototype', async () => {
  await using registers = createMemoryRegisters();
  const prototype = Object.getPrototypeOf(registers);
  const methods = Reflect.ownKeys(prototype).filter((key) => typeof prototype[key] === 'function');
  expect(methods).toEqual(expect.arrayContaining(['write', Symbol.asyncDispose]));
});
