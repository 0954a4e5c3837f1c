import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { BadInputError, RetiredError } from '../../src/index.ts';
import {
  claim,
  commit,
  currentTerm,
  elect,
  fateOf,
  idempotentEndpoint,
  nextTerm,
  runIdempotent,
  runOnce,
  SharedLog,
  type Term,
  withIdempotencyKey,
} from '../../src/recipes/index.ts';
import { createMemoryRegisters, type TestRegisters } from '../../src/testing/index.ts';

let registers: TestRegisters;
beforeEach(() => {
  registers = createMemoryRegisters({ timeoutMs: 30_000, cacheBytesMax: 1_000_000 });
});
afterEach(async () => {
  vi.restoreAllMocks();
  await registers[Symbol.asyncDispose]();
});

const mustNotRun = () => expect.unreachable('The handler ran.');

test('no recipe runs, claims or aborts anything under a retired name', async () => {
  await commit(registers, 'old.sale', Promise.resolve());
  await registers.retire('old');
  const calls = [
    claim(registers, 'old.ada', 'account-1'),
    withIdempotencyKey(registers, 'old.key', mustNotRun),
    runOnce(registers, 'old.job', 'web-1', mustNotRun),
    runIdempotent(registers, { scope: 'old', caller: 'ann', key: 'k', payload: 1 }, mustNotRun),
    runIdempotent(registers, { scope: 'old', caller: 'ann', key: 'k', payload: 1, keep: '1d' }, mustNotRun),
    commit(registers, 'old.sale', Promise.resolve()),
    fateOf(registers, 'old.sale', 60_000),
    currentTerm(registers, 'old.office'),
    elect(registers, 'old.office', 'ann'),
    nextTerm(registers, 'old.office', { epoch: 1, leader: 'ann' }),
    new SharedLog(registers, 'old.log').append(['a']),
    new SharedLog(registers, 'old.log').read().next(),
  ];
  const errors = await Promise.all(calls.map((call) => call.catch((error: unknown) => error)));
  expect(errors).toEqual(calls.map(() => expect.any(RetiredError)));
});

describe('a shared log', () => {
  const newLog = () => new SharedLog<number>(registers, 'ledger');
  const numbers = (from: number, to: number) => Array.from({ length: to - from }, (_, index) => from + index);

  async function entriesOf(log: SharedLog<number>, from?: number): Promise<number[]> {
    const entries: number[] = [];
    for await (const { entry } of log.read(from)) entries.push(entry);
    return entries;
  }

  test.each([0, 1, 13, 20])('that is trimmed to %i is read from there, and takes appends', async (before) => {
    const [log, behind] = [newLog(), newLog()];
    await behind.append([0]);
    await log.append(numbers(1, 20));
    await log.trim(before);
    expect(await entriesOf(newLog())).toEqual(numbers(before, 20));
    expect([await behind.append([20]), await newLog().append([21]), await log.append([22])]).toEqual([
      [20],
      [21],
      [22],
    ]);
    expect(await entriesOf(log)).toEqual(numbers(before, 23));
  });

  test('is not trimmed past its end, but goes on after a mark that is', async () => {
    await newLog().append([0, 1]);
    for (const before of [3, -1, undefined, '1']) {
      await expect(newLog().trim(before as number)).rejects.toThrow(BadInputError);
    }
    expect(await entriesOf(newLog())).toEqual([0, 1]);
    await registers.retire('ledger', { before: 5_000 });
    expect(await newLog().append([7])).toEqual([5_000]);
    expect(await entriesOf(newLog())).toEqual([7]);
  });

  test('never skips entries in silence', async () => {
    await newLog().append(numbers(0, 10));
    await newLog().trim(5);
    await expect(entriesOf(newLog(), 4)).rejects.toMatchObject({ code: 'STELE_RETIRED', register: 'ledger.4' });
    await registers.retire('ledger.7');
    await expect(entriesOf(newLog())).rejects.toMatchObject({ code: 'STELE_RETIRED', register: 'ledger.7' });
    expect(await entriesOf(newLog(), 8)).toEqual([8, 9]);
  });

  test('takes an entry whose position is trimmed before it is written', async () => {
    const write = registers.write.bind(registers);
    vi.spyOn(registers, 'write').mockImplementationOnce(async (...call) => {
      await newLog().append([0, 1]);
      await newLog().trim(2);
      return await write(...call);
    });
    expect(await newLog().append([2])).toEqual([2]);
  });
});

describe('elections', () => {
  beforeEach(async () => {
    let term: Term | undefined;
    for (const leader of ['a', 'b', 'c', 'd', 'e']) term = await elect(registers, 'office', leader, term);
  });

  test('go on after old terms are retired, and a process that is behind deposes nobody', async () => {
    await registers.retire('office', { before: 'epoch-5' });
    const [first, latest] = [
      { epoch: 1, leader: 'a' },
      { epoch: 5, leader: 'e' },
    ];
    expect(await currentTerm(registers, 'office')).toEqual(latest);
    expect(await nextTerm(registers, 'office', first)).toEqual(latest);
    for (const ended of [undefined, first]) expect(await elect(registers, 'office', 'f', ended)).toEqual(latest);
    expect(await elect(registers, 'office', 'f', latest)).toEqual({ epoch: 6, leader: 'f' });
  });

  test('go on with a higher epoch after all terms are retired', async () => {
    await registers.retire('office', { before: 'epoch-40' });
    expect(await currentTerm(registers, 'office')).toEqual({ epoch: 39, leader: '' });
    const terms = await Promise.all(['f', 'g'].map((candidate) => elect(registers, 'office', candidate)));
    expect(terms).toEqual([{ epoch: 40, leader: terms[0]?.leader }, terms[0]]);
  });
});

describe('idempotency keys that are kept for an hour', () => {
  const MINUTE_MS = 60_000;
  const HOUR_MS = 60 * MINUTE_MS;
  const PERIOD_MS = 65 * MINUTE_MS;
  /** The start of a period. */
  const START_MS = 1_000_000 * PERIOD_MS;

  /** Sets the clock of the service, which the member follows. */
  const setClock = (afterStartMs: number) => vi.spyOn(Date, 'now').mockReturnValue(START_MS + afterStartMs);
  const call = (key: string, handler: () => unknown = () => 'paid', scope = 'pay') =>
    runIdempotent(registers, { scope, caller: 'ann', key, payload: 1, keep: '1h', waitMs: 60_000 }, handler);

  /** Returns the names that the rule covers at a time. */
  async function coveredAt(afterStartMs: number): Promise<string[]> {
    setClock(afterStartMs);
    return (await registers.retire('pay._keys', { keep: '1h', dryRun: true })).examples;
  }

  test.each([0, 1, HOUR_MS, PERIOD_MS - 1])('meet a request of %i ms into a period, on any clock', async (firstMs) => {
    setClock(firstMs);
    await call('cart 17');
    for (const laterMs of [-4 * MINUTE_MS, 1, HOUR_MS, HOUR_MS + 4 * MINUTE_MS]) {
      setClock(firstMs + laterMs);
      expect(await call('cart 17', mustNotRun)).toMatchObject({ result: 'paid', isReplay: true });
    }
    const steps = (await coveredAt(firstMs + HOUR_MS + 4 * MINUTE_MS)).filter((name) => /\.\d$/.test(name));
    expect(steps).toEqual([]);
  });

  test('run once if requests race on both sides of the end of a period', async () => {
    await call('first');
    const handler = vi.fn(() => 'paid');
    let reads = 0;
    vi.spyOn(Date, 'now').mockImplementation(() => START_MS - (reads++ % 2));
    const keys = Array.from({ length: 60 }, (_, index) => `cart ${Math.floor(index / 3)}`);
    await Promise.all(keys.map((key) => call(key, handler)));
    expect(handler).toHaveBeenCalledTimes(20);
  });

  test('are stored below the times of two periods, all of which a mark covers in the end', async () => {
    setClock(0);
    const hash = (await call('cart 17')).id.slice(0, 32);
    const [one, two] = ['038c0a5d-6e40', '038c0a98-f0a0'].map(
      (time) => `pay._keys.${time}-7000-8000-000000000000.${hash}`,
    );
    const stored = async () => {
      const names: string[] = [];
      for await (const { name } of registers.list('pay.>')) if (name.includes(hash)) names.push(name);
      return names;
    };
    expect(await stored()).toEqual([one, `${one}.1`, `${one}.2`, two]);
    // The mark moves in steps, so it has yet to reach the second period.
    expect(await coveredAt(3 * PERIOD_MS + 1)).toEqual([two]);
    expect(await stored()).toEqual([two]);
    expect(await call('cart 17', () => 'again')).toMatchObject({ result: 'again', isReplay: false });
  });

  test.each(['0190a3c2-7b1e-7c3a-9f00-0123456789ab', '01J2HW4YRY0000000000000ABC'])(
    'never run with a key such as %s, whose own time is older',
    async (key) => {
      const pay = idempotentEndpoint(registers, { scope: 'pay', keep: '1h', callerOf: () => 'ann' }, mustNotRun);
      const response = await pay(new Request('http://shop/pay', { headers: { 'Idempotency-Key': key } }));
      expect(response.status).toBe(410);
    },
  );

  test.each(['0123456789abcdef0123456789', '01FFFFFFFFFFFFFFFFFFFFFFFF', '01000000000000000000004711'])(
    'may be text such as %s, which only looks like an old ULID',
    async (key) => {
      expect(await call(key)).toMatchObject({ result: 'paid', isReplay: false });
      expect(await call(key, mustNotRun)).toMatchObject({ result: 'paid', isReplay: true });
    },
  );

  test.each(['03ff0000-0000-7000-8000-0123456789ab', '03ZZZZZZZZ0000000000000ABC'])(
    'lose their result in time, although the time in %s is far ahead',
    async (key) => {
      setClock(0);
      await call(key, () => 'secret');
      setClock(HOUR_MS);
      expect(await call(key, mustNotRun)).toMatchObject({ result: 'secret', isReplay: true });
      const covered = await coveredAt(HOUR_MS + 6 * MINUTE_MS);
      const holders: string[] = [];
      for await (const { name, value } of registers.list('pay.>', { values: true })) {
        if (JSON.stringify(value).includes('secret')) holders.push(name);
      }
      expect(holders).toHaveLength(1);
      expect(covered).toContain(holders[0]);
    },
  );

  test('lose their result in time, although the key has letters of both cases, which a strict mark skips', async () => {
    const key = '038c0a1d-0000-7000-8000-0123456789AB';
    setClock(0);
    await call(key, () => 'secret');
    setClock(HOUR_MS - MINUTE_MS);
    expect(await call(key, mustNotRun)).toMatchObject({ result: 'secret', isReplay: true });
    await coveredAt(3 * HOUR_MS);
    const values: unknown[] = [];
    for await (const { value } of registers.list('pay.>', { values: true })) values.push(value);
    expect(JSON.stringify(values)).not.toContain('secret');
    await expect(call(key, mustNotRun)).rejects.toThrow(RetiredError);
  });

  test('give the runner its result if they expire while it runs', async () => {
    const handler = async () => {
      await registers.retire('pay');
      return { at: new Date(0) };
    };
    expect(await call('cart 17', handler)).toMatchObject({ result: { at: new Date(0).toJSON() }, isReplay: false });
    await expect(call('cart 17', mustNotRun)).rejects.toThrow(RetiredError);
  });

  test('fit into names with the longest scope, also for a takeover', async () => {
    const scope = 'a'.repeat(160);
    await call('cart 17', undefined, scope);
    for await (const { name } of registers.list()) expect(`${name}000.asked`.length).toBeLessThanOrEqual(255);
  });

  test('end the retries of a result that can no longer be settled', async () => {
    const write = registers.write.bind(registers);
    const handler = () => {
      registers.failNextWrite({ outcome: 'unknown', takesEffect: true });
      vi.spyOn(registers, 'write').mockImplementationOnce((...call) =>
        write(...call).finally(() => registers.retire('pay')),
      );
    };
    expect(await call('cart 17', handler)).toMatchObject({ result: undefined, isReplay: false });
  });

  test.each(['forever', '0d', '1w', 7, null])('are not kept for %j', (keep) => {
    const options = { scope: 'pay', callerOf: () => 'ann', keep: keep as string };
    expect(() => idempotentEndpoint(registers, options, mustNotRun)).toThrow(BadInputError);
  });
});

test('the members retire a key with a time by themselves, and it never runs again', async () => {
  const time = (Date.now() + 1_000).toString(16).padStart(12, '0');
  const key = `${time.slice(0, 8)}-${time.slice(8)}-7abc-9def-0123456789ab`;
  const handler = vi.fn(() => new Response('paid'));
  const pay = idempotentEndpoint(registers, { scope: 'pay', keep: '1s', callerOf: () => 'ann' }, handler);
  const statusOf = async () => (await pay(new Request('http://shop/', { headers: { 'Idempotency-Key': key } }))).status;
  await expect.poll(statusOf, { timeout: 25_000, interval: 200 }).toBe(410);
  // On a busy machine, the key may expire before its first request.
  expect(handler.mock.calls.length).toBeLessThanOrEqual(1);
  expect(await registers.retire('pay', { dryRun: true })).toEqual({ covered: 1, examples: ['pay._keys.keep'] });
});
