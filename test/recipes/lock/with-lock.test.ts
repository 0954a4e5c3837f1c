import { getEventListeners, once } from 'node:events';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { BadInputError, RefusedError, RetiredError, UnavailableError, ValueError } from '../../../src/index.ts';
import { LockHeldError, LockLostError, withLock } from '../../../src/recipes/index.ts';
import { createMemoryRegisters, type TestRegisters } from '../../../src/testing/index.ts';
import { hold, LOCK, stranger, tokenOf, untilTaken } from './calls.ts';
import { namesIn } from './names.ts';

const HOUR_MS = 3_600_000;

let registers: TestRegisters;
beforeEach(() => {
  registers = createMemoryRegisters();
});
afterEach(() => registers[Symbol.asyncDispose]());

describe('a free lock', () => {
  test('gives the result or the error of the work, and is free again after both', async () => {
    const { signal } = new AbortController();
    const error = new Error('no paper');
    expect(await withLock(registers, { ...LOCK, signal }, (lock) => [lock.token, lock.signal.aborted])).toEqual([
      1,
      false,
    ]);
    await expect(withLock(registers, LOCK, () => Promise.reject(error))).rejects.toBe(error);
    expect(await tokenOf(stranger(registers), { waitMs: 0 })).toBe(3);
    expect(getEventListeners(signal, 'abort')).toEqual([]);
  });

  test('gives the work an object that keeps its signal when it is spread into other options', async () => {
    const leaving = new AbortController();
    const options = await withLock(registers, { ...LOCK, signal: leaving.signal }, (lock) => {
      const spread = { ...lock, method: 'PUT' };
      leaving.abort('left');
      return spread;
    });
    expect(options).toMatchObject({ token: 1, signal: { reason: 'left' } });
  });

  test.each([undefined, '1000d'])('costs two writes and no read once it is warm, with keep %s', async (keep) => {
    await tokenOf(registers, { keep });
    const spies = (['write', 'find', 'waitFor'] as const).map((method) => vi.spyOn(registers, method));
    await tokenOf(registers, { keep });
    expect(spies.map(({ mock }) => mock.calls.length)).toEqual([2, 0, 0]);
  });

  test('has any text as its key, which no name or value shows', async () => {
    const keys = ['', 'a.b *>', 'Ada', 'ada', '\ud800', '\ud801', 'é'.repeat(100_000)];
    const held = await Promise.all(keys.map((key) => hold(registers, { key, waitMs: 0 })));
    for (const { release } of held) expect(await release()).toBe('done');
    for (const name of await namesIn(registers)) {
      expect(name).toMatch(/^accounts\._locks\.(keep|[0-9a-f]{32}\.1(\.1)?)$/);
      expect(new TextDecoder().decode(await registers.readBytes(name))).not.toContain('Ada');
    }
  });

  test('is taken behind a run of numbers that nobody has taken, and ends each of them', async () => {
    await tokenOf(registers);
    const [first = ''] = await namesIn(registers);
    const nameOf = (ticket: number) => first.replace(/1$/, `${ticket}`);
    // The search reads only these tickets, and so takes those between them for taken.
    for (const ticket of [2, 3, 4, 5, 6, 7, 19]) await registers.write(nameOf(ticket), { after: ticket - 1 });
    expect(await tokenOf(registers)).toBe(20);
    expect(await namesIn(registers)).toEqual(
      expect.arrayContaining(Array.from({ length: 20 }, (_, at) => nameOf(at + 1))),
    );
  });

  test('is the same through a mirror, and under another codec', async () => {
    const mirror = await registers.mirror();
    const held = await hold(registers);
    await expect(tokenOf(mirror, { waitMs: 0 })).rejects.toThrow(LockHeldError);
    await held.release();
    expect(await tokenOf(mirror, { waitMs: 0 })).toBe(2);
    const fail = () => expect.unreachable();
    await using other = createMemoryRegisters({ codec: { encode: fail, decode: () => 'anything' } });
    expect([await tokenOf(other), await tokenOf(stranger(other))]).toEqual([1, 2]);
  });
});

describe('a held lock', () => {
  test.each([0, 30])('refuses callers after a wait of %i ms, in this process and in another', async (waitMs) => {
    const held = await hold(registers);
    const work = vi.fn();
    for (const client of [registers, stranger(registers)]) {
      await expect(withLock(client, { ...LOCK, waitMs }, work)).rejects.toThrow(LockHeldError);
    }
    await held.release();
    expect(await tokenOf(stranger(registers), { waitMs: 0 })).toBeGreaterThan(held.token);
    expect(work).not.toHaveBeenCalled();
  });

  test('goes to its waiters in their order, past those that have left', async () => {
    const held = await hold(registers);
    const leaving = new AbortController();
    const waits: Promise<unknown>[] = [];
    for (const ticket of [2, 3, 4, 5]) {
      const signal = ticket % 2 === 0 ? leaving.signal : undefined;
      waits.push(tokenOf(stranger(registers), { signal }).catch((error: unknown) => error));
      await untilTaken(registers, ticket);
    }
    leaving.abort('left');
    await Promise.all([waits[0], waits[2]]);
    await expect(tokenOf(stranger(registers), { waitMs: 0 })).rejects.toThrow(LockHeldError);
    await held.release();
    expect(await Promise.all(waits)).toEqual(['left', 3, 'left', 5]);
  });

  test('serves many callers of one client in their order, with two writes each', async () => {
    const held = await hold(registers);
    const leaving = new AbortController();
    const left = tokenOf(registers, { signal: leaving.signal });
    const waits = Array.from({ length: 100 }, () => tokenOf(registers));
    const write = vi.spyOn(registers, 'write');
    await expect(tokenOf(registers, { waitMs: 1 })).rejects.toThrow(LockHeldError);
    leaving.abort('left');
    await expect(left).rejects.toBe('left');
    await held.release();
    expect(await Promise.all(waits)).toEqual(waits.map((_, at) => at + 2));
    expect(write).toHaveBeenCalledTimes(201);
  });

  test("passes the caller's abort on to the work, and stays held until that ends", async () => {
    const shutdown = new AbortController();
    const held = await hold(registers, { signal: shutdown.signal });
    shutdown.abort('shutdown');
    expect(held.signal.reason).toBe('shutdown');
    await expect(tokenOf(stranger(registers), { waitMs: 0 })).rejects.toThrow(LockHeldError);
    expect(await held.release()).toBe('done');
  });

  test('can be found after renewals, with the longest scope and a keep', async () => {
    const options = { scope: 's'.repeat(128), keep: '1000d', leaseMs: 60_000 };
    const held = await hold(registers, options);
    for (const renewal of [1, 2, 3]) {
      await registers.passTime(21_000);
      await expect.poll(async () => (await namesIn(registers)).at(-2)).toMatch(new RegExp(`\\.1\\.${renewal}$`));
    }
    await expect(tokenOf(stranger(registers), { ...options, waitMs: 0 })).rejects.toThrow(LockHeldError);
    expect(await held.release()).toBe('done');
  });

  test('is lost after a pause of a lease: the signal aborts, and the call throws that reason', async () => {
    const held = await hold(registers);
    await registers.passTime(15_000);
    if (!held.signal.aborted) await once(held.signal, 'abort');
    expect(held.signal.reason).toBeInstanceOf(LockLostError);
    expect(await held.release()).toBe(held.signal.reason);
    expect(await tokenOf(stranger(registers), { waitMs: 0 })).toBe(2);
  });

  test('is lost even if the work ends before any timer has noticed the pause', async () => {
    await expect(withLock(registers, LOCK, () => registers.passTime(15_000))).rejects.toThrow(LockLostError);
  });
});

describe.each([true, false])('a write whose outcome is unknown (it takes effect: %s)', (takesEffect) => {
  beforeEach(() => tokenOf(registers));

  test('is settled by a caller that waits', async () => {
    registers.failNextWrite({ outcome: 'unknown', takesEffect });
    expect(await tokenOf(registers)).toBe(2);
  });

  test('leaves the lock free if the caller only tries', async () => {
    registers.failNextWrite({ outcome: 'unknown', takesEffect });
    await expect(tokenOf(registers, { waitMs: 0 })).rejects.toThrow(UnavailableError);
    expect(await tokenOf(stranger(registers), { waitMs: 0 })).toBe(3);
  });

  test('neither hides the result of the work nor blocks the lock, if it is the release', async () => {
    const held = await hold(registers, { leaseMs: 60_000 });
    registers.failNextWrite({ outcome: 'unknown', takesEffect });
    expect(await held.release()).toBe('done');
    expect(await tokenOf(stranger(registers), { waitMs: 30_000 })).toBe(3);
  });
});

describe('keep', () => {
  test('bounds the registers of any keys with one rule, which covers no others, and tokens still rise', async () => {
    await registers.write('accounts.2020-01', 'not a lock');
    const tokens: number[] = [];
    const counts: number[] = [];
    for (let hour = 0; hour < 12; hour += 1) {
      tokens.push(await tokenOf(hour % 3 === 0 ? stranger(registers) : registers, { keep: '1h' }));
      await tokenOf(registers, { key: `hour ${hour}`, keep: '1h' });
      counts.push((await namesIn(registers)).length);
      await registers.passTime((hour === 6 ? 9 : 1) * HOUR_MS);
    }
    expect(tokens).toEqual([...new Set(tokens)].sort((one, other) => one - other));
    expect(tokens.every(Number.isSafeInteger)).toBe(true);
    expect(Math.max(...counts)).toBeLessThan(35);
    await registers.passTime(3 * HOUR_MS);
    expect(await namesIn(registers)).toEqual(['accounts.2020-01', 'accounts._locks.keep']);
  });

  test.each([
    ['1h', '2h', 'with keep "1h", and here with keep "2h"'],
    ['1h', undefined, 'with keep "1h", and here without keep'],
    [undefined, '1h', 'without keep, and here with keep "1h"'],
  ])('%s of a scope refuses %s', async (first, second, sentence) => {
    await tokenOf(registers, { keep: first });
    const retire = vi.spyOn(registers, 'retire');
    const error = await tokenOf(registers, { keep: second }).catch((thrown: unknown) => thrown);
    expect(error).toBeInstanceOf(BadInputError);
    expect(String(error)).toContain(sentence);
    expect(retire).not.toHaveBeenCalled();
  });

  test('may be spelled in another unit, and is the same lock then', async () => {
    const held = await hold(registers, { keep: '1h' });
    await expect(tokenOf(stranger(registers), { keep: '60m', waitMs: 0 })).rejects.toThrow(LockHeldError);
    await held.release();
  });
});

describe('withLock throws', () => {
  test.each([undefined, '1h'])('a RetiredError in a retired scope, with keep %s', async (keep) => {
    await tokenOf(registers, { keep });
    await registers.retire('accounts');
    await expect(tokenOf(registers, { keep })).rejects.toThrow(RetiredError);
    await expect(tokenOf(stranger(registers), { keep })).rejects.toThrow(RetiredError);
  });

  test.each(['text', '{"after":2}', '{"id":"a"}', 'null'])('a ValueError for the foreign note %s', async (text) => {
    await tokenOf(registers);
    const [first = ''] = await namesIn(registers);
    await registers.write(first.replace(/1$/, '2'), new TextEncoder().encode(text));
    await expect(tokenOf(registers)).rejects.toThrow(ValueError);
  });

  test('a RefusedError to a waiter when the registers are disposed of, and a LockLostError to the holder', async () => {
    const held = await hold(registers);
    const waiting = tokenOf(stranger(registers)).catch((error: unknown) => error);
    await untilTaken(registers, 2);
    await registers[Symbol.asyncDispose]();
    expect(await waiting).toBeInstanceOf(RefusedError);
    if (!held.signal.aborted) await once(held.signal, 'abort');
    expect(await held.release()).toBeInstanceOf(LockLostError);
  });

  test('the reason of a signal that has aborted already, or aborts in an outage', async () => {
    await expect(tokenOf(registers, { signal: AbortSignal.abort('early') })).rejects.toBe('early');
    expect(await namesIn(registers)).toEqual([]);
    await registers.loseMajority();
    await expect(tokenOf(registers, { signal: AbortSignal.timeout(20) })).rejects.toMatchObject({
      name: 'TimeoutError',
    });
  });

  const bad = (values: Record<string, unknown[]>) =>
    Object.entries(values).flatMap(([option, some]) => some.map((value) => [option, value] as const));
  test.each(
    bad({
      scope: [undefined, '', 'a b', 'a.*', '_a', 'a'.repeat(129), 7],
      key: [undefined, null, 7],
      waitMs: [-1, 0.5, Number.NaN, '5', null],
      leaseMs: [0, 99, 60_001, 100.5, '1000', null],
      keep: ['', '0s', '7', 'forever', 7, null, '1s'],
      signal: [{}, null],
    }),
  )('a BadInputError for the %s %j, before it writes', async (option, value) => {
    const call = tokenOf(registers, { leaseMs: 2_000, [option]: value });
    await expect(call).rejects.toThrow(BadInputError);
    await expect(call).rejects.toThrow(`The option ${option} is`);
    expect(await namesIn(registers)).toEqual([]);
  });

  test('a BadInputError for other arguments of the wrong kind', async () => {
    const call = withLock as (...given: unknown[]) => Promise<unknown>;
    const work = () => undefined;
    const calls = [
      call(undefined, LOCK, work),
      call({}, LOCK, work),
      call(registers, 'a', work),
      call(registers, LOCK),
    ];
    await Promise.all(calls.map((one) => expect(one).rejects.toThrow(BadInputError)));
    expect(await namesIn(registers)).toEqual([]);
  });
});
