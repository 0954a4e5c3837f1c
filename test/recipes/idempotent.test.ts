import { createHash } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { BadInputError, RefusedError, UnknownOutcomeError } from '../../src/index.ts';
import {
  type IdempotencyOptions,
  type IdempotentRun,
  InProgressError,
  KeyReusedError,
  ResultNotKeptError,
  runIdempotent,
} from '../../src/recipes/index.ts';
import { createMemoryRegisters, type TestRegisters } from '../../src/testing/index.ts';

let registers: TestRegisters;
beforeEach(() => {
  registers = createMemoryRegisters({ timeoutMs: 30_000 });
});
afterEach(async () => {
  vi.useRealTimers();
  vi.restoreAllMocks();
  await registers[Symbol.asyncDispose]();
});

const REQUEST = { scope: 'pay', caller: 'ann', key: 'cart-17', payload: { amount: 20 }, waitMs: 60_000 };

function call<Result>(handler: (run: IdempotentRun) => Result, options: Partial<IdempotencyOptions> = {}) {
  return runIdempotent<Awaited<Result>>(
    registers,
    { ...REQUEST, ...options },
    async (run): Promise<Awaited<Result>> => await handler(run),
  );
}

const mustNotRun = () => expect.unreachable('The handler ran.');
const fail = () => Promise.reject(new Error('The bank is down.'));

/** Starts a call whose handler waits until the test ends it. */
async function startSlow(options: Partial<IdempotencyOptions> = {}) {
  let end: ((result: unknown) => void) | undefined;
  const outcome = call(
    () =>
      new Promise((resolve) => {
        end = resolve;
      }),
    options,
  );
  await expect.poll(() => end, { interval: 5 }).toBeDefined();
  return { outcome, end: (result: unknown) => end?.(result) };
}

async function names(): Promise<string[]> {
  const all: string[] = [];
  for await (const { name } of registers.list()) all.push(name);
  return all.sort();
}

test('of simultaneous calls one runs, and the others get its result as a replay', async () => {
  const handler = vi.fn(() => sleep(20, { receipt: 4711 }));
  const outcomes = await Promise.all(Array.from({ length: 50 }, () => call(handler)));
  expect(handler).toHaveBeenCalledTimes(1);
  expect(outcomes).toMatchObject(outcomes.map(() => ({ result: { receipt: 4711 }, attempt: 1 })));
  expect(outcomes.filter(({ isReplay }) => !isReplay)).toHaveLength(1);
  expect(await call(mustNotRun)).toMatchObject({ result: { receipt: 4711 }, isReplay: true });
});

test('a call that does not wait long enough is told that the key is in progress', async () => {
  await startSlow();
  for (const waitMs of [0, 20]) await expect(call(mustNotRun, { waitMs })).rejects.toThrow(InProgressError);
});

test('another payload is refused, during the run and after it; the order of properties does not count', async () => {
  const { outcome, end } = await startSlow({ payload: { a: 1, b: { c: 2, d: 3 } } });
  await expect(call(mustNotRun)).rejects.toThrow(KeyReusedError);
  end('done');
  await outcome;
  await expect(call(mustNotRun, { payload: { a: '1', b: { c: 2, d: 3 } } })).rejects.toThrow(KeyReusedError);
  expect(await call(mustNotRun, { payload: { b: { d: 3, c: 2 }, a: 1 } })).toMatchObject({ result: 'done' });
});

test('any text is a key, and no two pairs of caller and key meet', async () => {
  const keys = ['a b.*.>', '鍵🔑', 'é', 'e\u0301', '\ud800', '\ud801', '\0', 'k'.repeat(1_000_000)];
  const pairs = [...keys.map((key) => ['ann', key]), ['bob', 'é'], ['a', 'b.c'], ['a.b', 'c'], ['.', 'a.b.c']];
  for (const isReplay of [false, true]) {
    for (const [index, [caller = '', key = '']] of pairs.entries()) {
      expect(await call(() => index, { caller, key })).toMatchObject({ result: index, isReplay });
    }
  }
});

test('the stored form stays as it is, with all registers of a key below one name', async () => {
  const sha256 = (text: string) => createHash('sha256').update(text).digest('hex');
  vi.spyOn(Date, 'now').mockReturnValue(5);
  const { id } = await call(() => 'done');
  expect(id).toBe(sha256('["pay","ann","cart-17"]'));
  expect(await names()).toEqual([`pay.${id}.1`, `pay.${id}.2`]);
  const lease = { leaseMs: 3_600_000, termMs: 30_000 };
  const claim = { type: 'claim', attempt: 1, fingerprint: sha256('{"amount":20}'), startedMs: 5, ...lease };
  expect(await registers.read(`pay.${id}.1`)).toEqual({ 'stele/recipes': claim });
  expect(await registers.read(`pay.${id}.2`)).toEqual({ result: 'done' });
});

test.each([
  undefined,
  null,
  0,
  '',
  new Uint8Array([10, 255, 0]),
  new Uint8Array(),
  { 'stele/recipes': { type: 'released' } },
])('the result %j comes back as it was', async (result) => {
  expect((await call(() => result)).result).toEqual(result);
  expect((await call(mustNotRun)).result).toEqual(result);
});

test.each([
  ['large', 'x'.repeat(70_000), /larger than a register/],
  ['larger than a message', new Uint8Array(2_000_000), /larger than a register/],
  ['no JSON', { total: 1n }, /bigint/],
])(
  'a result that is %s reaches its runner, is an error for all others, and is not made again',
  async (_, result, why) => {
    const outcome = await call(() => result, { leaseMs: 1 });
    expect([isDeepStrictEqual(outcome.result, result), outcome.isReplay]).toEqual([true, false]);
    await sleep(5);
    await expect(call(mustNotRun)).rejects.toThrow(ResultNotKeptError);
    await expect(call(mustNotRun)).rejects.toThrow(why);
  },
);

test('every call gets a Date as text, also the runner of a result that is too large', async () => {
  const [at, text, large] = [new Date(0), '1970-01-01T00:00:00.000Z', 'x'.repeat(70_000)];
  for (const handler of [() => ({ at }), mustNotRun]) expect((await call(handler)).result).toEqual({ at: text });
  expect((await call(() => ({ at, large }), { key: 'large' })).result).toEqual({ at: text, large });
});

test('a handler that throws keeps its lease', async () => {
  await expect(call(fail)).rejects.toThrow('The bank is down.');
  await expect(call(mustNotRun, { waitMs: 0 })).rejects.toThrow(InProgressError);
});

test('after the lease one call takes over, with the next attempt and the same id', async () => {
  const runs: IdempotentRun[] = [];
  const failing = (run: IdempotentRun) => runs.push(run) && fail();
  for (const _ of [1, 2]) await expect(call(failing, { leaseMs: 30 })).rejects.toThrow('The bank is down.');
  const outcomes = await Promise.all([1, 2, 3].map(() => call((run) => runs.push(run))));
  expect(runs).toEqual([1, 2, 3].map((attempt) => ({ attempt, id: runs[0]?.id })));
  expect(outcomes).toMatchObject(outcomes.map(() => ({ result: 3, attempt: 3 })));
});

test('with releaseOnError the next call runs at once', async () => {
  await expect(call(fail, { releaseOnError: true })).rejects.toThrow('The bank is down.');
  expect(await call(({ attempt }) => attempt, { waitMs: 0 })).toMatchObject({ result: 2, isReplay: false });
  expect(await call(mustNotRun)).toMatchObject({ result: 2, attempt: 2 });
});

test.each([
  ['returns', 'before', () => 'slow'],
  ['returns', 'after', () => 'slow'],
  ['throws', 'before', fail],
  ['throws', 'after', fail],
])('a slow runner that %s %s its successor gets the result of the successor', async (_, when, ending) => {
  const slow = await startSlow({ leaseMs: 20, leaseMsMax: 20 });
  const successor = await startSlow();
  const [first, second] = [() => slow.end(ending()), () => successor.end('successor')];
  (when === 'before' ? first : second)();
  await (when === 'before' ? sleep(20) : successor.outcome);
  (when === 'before' ? second : first)();
  expect(await slow.outcome).toMatchObject({ result: 'successor', attempt: 2, isReplay: true });
  expect(await successor.outcome).toMatchObject({ result: 'successor', attempt: 2, isReplay: false });
});

test('a slow runner that nobody took over keeps its result', async () => {
  expect(await call(() => sleep(20, 'slow'), { leaseMs: 1, leaseMsMax: 1 })).toMatchObject({
    result: 'slow',
    isReplay: false,
  });
});

/** Sets the wall clock ahead. */
function shiftClock(byMs: number): void {
  vi.spyOn(Date, 'now').mockImplementation(() => Math.round(performance.timeOrigin + performance.now() + byMs));
}

test('a clock that is an hour ahead does not take over from a runner within its lease', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  const { outcome, end } = await startSlow();
  // The runner listens from now on. Then the timers stand still, so its answer is never late.
  await vi.advanceTimersByTimeAsync(350);
  shiftClock(3_600_000);
  await expect(call(mustNotRun, { waitMs: 0 })).rejects.toThrow(InProgressError);
  end('done');
  expect(await outcome).toMatchObject({ result: 'done', attempt: 1 });
});

test('a claim from a clock that is an hour ahead is taken over after its lease', async () => {
  shiftClock(3_600_000);
  await expect(call(fail, { leaseMs: 30 })).rejects.toThrow('The bank is down.');
  shiftClock(0);
  expect(await call(() => 'done')).toMatchObject({ attempt: 2 });
});

test('a claim that is old by the wall clock, and whose runner is silent, is taken over without a wait for its lease', async () => {
  await expect(call(fail, { leaseMs: 600_000 })).rejects.toThrow('The bank is down.');
  shiftClock(3_600_000);
  expect(await call(() => 'done', { waitMs: 0 })).toMatchObject({ attempt: 2 });
});

test.each([1, 2].flatMap((step) => [true, false].map((takesEffect) => ({ step, takesEffect }))))(
  'an unknown outcome at step $step is settled (takes effect: $takesEffect)',
  async ({ step, takesEffect }) => {
    registers.failNextWrite({ outcome: 'unknown', takesEffect, pattern: `pay.*.${step}` });
    const handler = vi.fn(() => 'done');
    expect(await call(handler)).toMatchObject({ result: 'done', attempt: 1, isReplay: false });
    expect(handler).toHaveBeenCalledTimes(1);
  },
);

test.each([20, 21])(
  'a claim that stays unknown runs nothing, and blocks no retry here (amount: %i)',
  async (amount) => {
    registers.failNextWrite({ outcome: 'unknown', takesEffect: true });
    registers.failNextWrite({ outcome: 'refused' });
    await expect(call(mustNotRun)).rejects.toThrow(UnknownOutcomeError);
    registers.failNextWrite({ outcome: 'unknown', takesEffect: true, pattern: 'pay.*.2' });
    expect(await call(() => 'done', { waitMs: 0, payload: { amount } })).toMatchObject({ attempt: 2, isReplay: false });
  },
);

test('a result that could not be written is written by the next call of its process', async () => {
  const handler = async () => {
    vi.spyOn(registers, 'write').mockRejectedValue(new UnknownOutcomeError('', 'No majority.'));
    return 'done';
  };
  await expect(call(handler, { leaseMs: 1 })).rejects.toThrow(UnknownOutcomeError);
  vi.restoreAllMocks();
  expect(await call(mustNotRun)).toMatchObject({ result: 'done', attempt: 1, isReplay: true });
});

test('a release that could not be written is written by the next call of its process', async () => {
  registers.failNextWrite({ outcome: 'refused', pattern: 'pay.*.2' });
  await expect(call(fail, { releaseOnError: true })).rejects.toThrow('The bank is down.');
  expect(await call(() => 'done', { waitMs: 0 })).toMatchObject({ attempt: 2 });
});

test('a released key takes any request, again and again, and then belongs to the one that has a result', async () => {
  for (const payload of [1, 2, 2, 1]) {
    await expect(call(fail, { payload, releaseOnError: true })).rejects.toThrow('The bank is down.');
  }
  const slow = await startSlow({ payload: 3 });
  await expect(call(mustNotRun, { payload: 1 })).rejects.toThrow(KeyReusedError);
  slow.end('three');
  expect(await slow.outcome).toMatchObject({ attempt: 5, isReplay: false });
  expect(await call(mustNotRun, { payload: 3 })).toMatchObject({ result: 'three', attempt: 5 });
  for (const payload of [1, 2, 4]) await expect(call(mustNotRun, { payload })).rejects.toThrow(KeyReusedError);
});

test('of different requests that race for a released key, one runs', async () => {
  await expect(call(fail, { payload: 0, releaseOnError: true })).rejects.toThrow('The bank is down.');
  const payloads = [1, 0, 2, 3];
  const outcomes = await Promise.allSettled(payloads.map((payload) => call(() => payload, { payload })));
  const winner = outcomes.findIndex(({ status }) => status === 'fulfilled');
  const reused = { reason: expect.any(KeyReusedError) };
  expect(outcomes).toMatchObject(payloads.map((result, index) => (index === winner ? { value: { result } } : reused)));
  expect(winner).not.toBe(-1);
});

test('forms and files are payloads, and their content counts', async () => {
  const form = (text: string) => {
    const data = new FormData();
    data.set('scan', new Blob([text]), 'scan.txt');
    return data;
  };
  const payloads = [form, (text: string) => ({ file: new Blob([text]) }), (text: string) => new URLSearchParams(text)];
  for (const [index, payloadOf] of payloads.entries()) {
    await call(() => 'done', { key: `${index}`, payload: payloadOf('a') });
    expect(await call(mustNotRun, { key: `${index}`, payload: payloadOf('a') })).toMatchObject({ isReplay: true });
    await expect(call(mustNotRun, { key: `${index}`, payload: payloadOf('b') })).rejects.toThrow(KeyReusedError);
  }
});

describe('a lease that is renewed', () => {
  const RENEWED = { leaseMs: 30_000, leaseMsMax: 120_000 };
  beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'Date', 'performance'] }));
  afterEach(() => void vi.useRealTimers());

  /** Lets time pass, and waits for each renewal that the handler's lease is to get. */
  async function pass(tensOfSeconds: number, id: string, renewed = tensOfSeconds): Promise<void> {
    for (let number = 1; number <= tensOfSeconds; number += 1) {
      await vi.advanceTimersByTimeAsync(10_000);
      while (number <= renewed && (await registers.find(`pay.${id}.1.${number}`)) === undefined);
    }
  }

  /** Starts a handler, which ends as `ending` does. Returns the id of its key. */
  const start = (ending: Promise<unknown>) =>
    new Promise<string>((resolve) => {
      call(({ id }) => {
        resolve(id);
        return ending;
      }, RENEWED).catch(() => undefined);
    });

  /** Returns the attempt that a call gets to run; undefined if the key is in progress. */
  async function takeOver(): Promise<number | undefined> {
    const end: { attempt?: number | undefined } = {};
    call(({ attempt }) => attempt, { waitMs: 0 }).then(
      ({ result }) => Object.assign(end, { attempt: result }),
      () => Object.assign(end, { attempt: undefined }),
    );
    while (!('attempt' in end)) await registers.find('other').then(() => vi.advanceTimersByTimeAsync(50));
    return end.attempt;
  }

  test('outlasts leaseMs while the handler runs', async () => {
    await pass(7, await start(new Promise(() => undefined)));
    expect(await takeOver()).toBeUndefined();
  });

  test('ends at leaseMsMax', async () => {
    await pass(13, await start(new Promise(() => undefined)), 11);
    expect(await takeOver()).toBe(2);
  });

  test('ends a term after its last renewal', async () => {
    const failing = new AbortController();
    const id = await start(new Promise((_, reject) => failing.signal.addEventListener('abort', reject)));
    await pass(4, id);
    failing.abort();
    expect(await takeOver()).toBeUndefined();
    await pass(4, id, 0);
    expect(await takeOver()).toBe(2);
  });
});

test('a refused claim runs nothing, and a refused result is written again', async () => {
  registers.failNextWrite({ outcome: 'refused' });
  await expect(call(mustNotRun)).rejects.toThrow(RefusedError);
  for (const _ of [1, 2]) registers.failNextWrite({ outcome: 'refused', pattern: 'pay.*.2' });
  expect(await call(() => 'done')).toMatchObject({ result: 'done', attempt: 1 });
});

test('invalid options write nothing', async () => {
  const circle: Record<string, unknown> = {};
  circle.self = circle;
  const invalid = [
    ...[undefined, '', 'a b', '_a', 'a.', 'a'.repeat(161)].map((scope) => ({ scope })),
    ...[new Map(), { a: new Set() }, 1n, [Number.NaN], () => 1, circle].map((payload) => ({ payload })),
    ...[{ caller: undefined }, { key: '' }, { key: 17 }, { leaseMs: 0 }, { waitMs: -1 }, { releaseOnError: 'yes' }],
    ...[
      { leaseMsMax: 29_999 },
      { earlier: { scope: 'pay' } },
      { earlier: 'old' },
      { earlier: { scope: 'a', keep: 1 } },
    ],
  ];
  for (const options of invalid) {
    await expect(call(mustNotRun, options as Partial<IdempotencyOptions>)).rejects.toThrow(BadInputError);
  }
  expect(await names()).toEqual([]);
});
