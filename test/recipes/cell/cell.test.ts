import { once } from 'node:events';
import { Readable } from 'node:stream';
import { expect, onTestFinished, test, vi } from 'vitest';
import { z } from 'zod';
import { BadInputError, RefusedError, RetiredError, UnknownOutcomeError, ValueError } from '../../../src/index.ts';
import { searchFrom } from '../../../src/recipes/cell/search.ts';
import { Cell } from '../../../src/recipes/index.ts';
import { createMemoryRegisters } from '../../../src/testing/index.ts';

function start<Value = number>(options?: Parameters<typeof createMemoryRegisters>[0]) {
  const registers = createMemoryRegisters({ timeoutMs: 60_000, ...options });
  onTestFinished(async () => await registers[Symbol.asyncDispose]());
  const open = () => new Cell<Value>(registers, 'c');
  const [writes, reads] = [vi.spyOn(registers, 'write'), vi.spyOn(registers, 'readBytes')];
  const countOf = async (call: () => Promise<unknown>) => {
    for (const spy of [writes, reads]) spy.mockClear();
    await call();
    return { writes: writes.mock.calls.length, reads: reads.mock.calls.length };
  };
  return { registers, open, cell: open(), writes, countOf };
}

const increment = (count = 0) => count + 1;
const caught = (promise: Promise<unknown>) => promise.catch((error: unknown) => error);

test('versions rise through set, delete and set, and only the latest can be replaced', async () => {
  const { cell, open } = start<number | null>();
  expect(await cell.get()).toEqual({ version: 0, value: undefined });
  expect([await cell.compareAndSet(0, 7), await open().compareAndSet(0, 8)]).toEqual([true, false]);
  await open().delete();
  expect(await cell.get()).toEqual({ version: 2, value: undefined });
  await open().set(null);
  expect(await cell.get()).toEqual({ version: 3, value: null });
  expect([await cell.compareAndDelete(2), await open().compareAndDelete(3)]).toEqual([false, true]);
  expect(await open().get()).toEqual({ version: 4, value: undefined });
});

test('a version that does not exist is never written after', async () => {
  const { cell, countOf } = start();
  await cell.set(1);
  expect(await countOf(async () => expect(await cell.compareAndSet(1_000, 2)).toBe(false))).toEqual({
    writes: 0,
    reads: 1,
  });
});

test('a warm compareAndSet is one write, a warm get one read, and concurrent updates share a write', async () => {
  const { cell, countOf } = start();
  await cell.set(0);
  expect(await countOf(() => cell.compareAndSet(1, 0))).toEqual({ writes: 1, reads: 0 });
  expect(await countOf(() => cell.get())).toEqual({ writes: 0, reads: 1 });
  const thrice = async () => [await cell.update(increment), await cell.update(increment), await cell.update(increment)];
  let results: number[] = [];
  const counted = await countOf(async () => {
    results = (await Promise.all(Array.from({ length: 16 }, thrice))).flat();
  });
  expect(counted).toEqual({ writes: 3, reads: 0 });
  expect(results.sort((a, b) => a - b)).toEqual(Array.from({ length: 48 }, (_, index) => index + 1));
});

test('calls that share a write take effect in their order', async () => {
  const { cell } = start();
  const results = await Promise.all([cell.set(5), cell.update(increment), cell.delete(), cell.update(increment)]);
  expect(results).toEqual([undefined, 6, undefined, 1]);
});

test('a cold get finds the millionth version after a trim', async () => {
  const { registers, cell, countOf } = start();
  await registers.retire('c', { before: 1_000_000 });
  await registers.write('c.1000000', 7);
  const { reads } = await countOf(async () => expect(await cell.get()).toEqual({ version: 1_000_000, value: 7 }));
  expect(reads).toBeLessThanOrEqual(1 + 17 + 4 * 32);
});

test('the search finds any version in a few rounds', async () => {
  const latests = [...Array(200).keys(), 65_537, 1_000_000, 2 ** 40 + 3, 2 ** 52 - 1];
  for (const latest of latests) {
    let [rounds, open] = [0, 0];
    const probe = async (number: number) => {
      if (open++ === 0) rounds += 1;
      await Promise.resolve();
      open -= 1;
      return number <= latest ? { number, bytes: undefined } : undefined;
    };
    expect((await searchFrom({ number: 0, bytes: undefined }, probe))?.number).toBe(latest);
    expect(rounds).toBeLessThanOrEqual(latest <= 1_000_000 ? 5 : 12);
  }
});

test('a caller that changes a value which it got or gave changes nothing else', async () => {
  const { cell } = start<{ tags: string[] }>();
  const given = { tags: ['a'] };
  const set = cell.set(given);
  given.tags.push('given');
  await set;
  (await cell.get()).value?.tags.push('got');
  const failing = cell.update((value) => {
    value?.tags.push('changed');
    throw new Error('no');
  });
  await expect(failing).rejects.toThrow('no');
  expect((await cell.get()).value).toEqual({ tags: ['a'] });

  const bytes = start<Uint8Array>().cell;
  await bytes.set(Uint8Array.of(255));
  (await bytes.get()).value?.fill(0);
  expect((await bytes.get()).value).toEqual(Uint8Array.of(255));
});

test('a change that fails, or makes the value too large, fails its own call only', async () => {
  const { cell } = start<string>();
  const append = (text: string) => cell.update((value = '') => value + text);
  const results = await Promise.all(
    [
      append('a'),
      cell.update(() => undefined as never),
      cell.update((() => Promise.reject(new Error('late'))) as never),
      cell.update(() => Number.NaN as never),
      append('x'.repeat(100_000)),
      append('b'),
    ].map(caught),
  );
  const bad = expect.any(BadInputError);
  expect(results).toEqual(['a', bad, bad, bad, expect.objectContaining({ status: 413 }), 'ab']);
});

test('a change that throws for an old value runs again on the current one', async () => {
  const { cell, open } = start();
  await cell.set(0);
  await open().set(5);
  const withdraw = (balance = 0) => {
    if (balance < 3) throw new Error('too little');
    return balance - 3;
  };
  expect(await cell.update(withdraw)).toBe(2);
  await expect(cell.update(withdraw)).rejects.toThrow('too little');
});

test.each([true, false])('an unknown write is settled, and counts once (it took effect: %s)', async (takesEffect) => {
  const { registers, cell, open } = start();
  registers.failNextWrite({ outcome: 'unknown', takesEffect });
  expect(await cell.compareAndSet(0, 1)).toBe(true);
  registers.failNextWrite({ outcome: 'unknown', takesEffect });
  expect(await cell.update(increment)).toBe(2);
  expect(await open().get()).toEqual({ version: 2, value: 2 });
});

test('a write that cannot be settled is unknown, even if its last try is refused', async () => {
  const { registers, cell } = start();
  registers.failNextWrite({ outcome: 'unknown', takesEffect: true });
  for (const _ of [1, 2]) registers.failNextWrite({ outcome: 'refused' });
  expect(await caught(cell.compareAndSet(0, 1))).toMatchObject({ code: UnknownOutcomeError.code, isRetryable: true });
  registers.failNextWrite({ outcome: 'refused' });
  await expect(cell.set(2)).rejects.toThrow(RefusedError);
  expect(await cell.get()).toEqual({ version: 1, value: 1 });
});

test('a write whose version is trimmed before it is settled is unknown, and is not made again', async () => {
  const { registers, cell, open, writes } = start();
  writes.mockImplementationOnce(async (...given) => {
    registers.failNextWrite({ outcome: 'unknown', takesEffect: true });
    const unknown = await caught(registers.write(...given));
    await open().update(increment);
    await open().trim();
    throw unknown;
  });
  const error = await caught(cell.update(increment));
  expect(error).toMatchObject({ code: UnknownOutcomeError.code, isRetryable: false, cause: expect.any(RetiredError) });
  expect(await cell.get()).toEqual({ version: 2, value: 2 });
});

test('an abort is unknown once the change may have been sent, and has no effect before', async () => {
  const { registers, cell, writes } = start();
  await cell.set(0);
  const [sent, queued] = [new AbortController(), new AbortController()];
  let second: Promise<unknown> | undefined;
  writes.mockImplementationOnce((...given) => {
    second = caught(cell.set(100, { signal: queued.signal }));
    for (const controller of [sent, queued]) controller.abort('left');
    return registers.write(...given);
  });
  expect(await caught(cell.update(increment, { signal: sent.signal }))).toBeInstanceOf(UnknownOutcomeError);
  expect(await second).toBe('left');
  expect(await caught(cell.set(200, { signal: sent.signal }))).toBe('left');
  expect(await cell.update(increment)).toBe(2);
});

test.each([{}, { cacheBytesMax: 100_000 }])('objects that a trim has overtaken go on, with %j', async (options) => {
  const { registers, cell, open } = start(options);
  await cell.set(1);
  const [reader, swapper, updater] = [new Cell<number>(await registers.mirror('c.>'), 'c'), open(), open()];
  await Promise.all([reader, swapper, updater].map((other) => other.get()));
  for (const _ of [2, 3, 4]) await cell.update(increment);
  await expect(cell.trim(5)).rejects.toThrow('The cell c has version 4, so it was not trimmed to 5.');
  await cell.trim();
  await expect(registers.read('c.3')).rejects.toThrow(RetiredError);
  expect(await reader.get()).toEqual({ version: 4, value: 4 });
  expect([await swapper.compareAndSet(1, 0), await open().compareAndSet(3, 0)]).toEqual([false, false]);
  expect(await updater.update(increment)).toBe(5);
});

test('every call on a retired cell throws', async () => {
  const { registers, cell, open } = start();
  await cell.set(1);
  await registers.retire('c');
  const calls = [
    cell.get(),
    open().get(),
    cell.compareAndSet(1, 2),
    open().compareAndSet(1, 2),
    cell.set(2),
    cell.trim(),
  ];
  for (const error of await Promise.all([...calls, cell.follow().next()].map(caught)))
    expect(error).toMatchObject({ code: RetiredError.code, register: 'c' });
});

test('a value that a mark has erased does not pass for none, and set goes on after it', async () => {
  const { registers, cell, open } = start();
  await cell.set(1);
  await registers.retire('c', { before: 10 });
  await expect(open().get()).rejects.toThrow('c.9 is retired');
  await expect(cell.update(increment)).rejects.toThrow(RetiredError);
  await cell.set(2);
  expect(await open().get()).toEqual({ version: 10, value: 2 });
});

test('a schema applies to each value, and set replaces one that does not fit', async () => {
  const { registers } = start();
  const cell = new Cell<{ at: Date }>(registers.typed('c', z.object({ at: z.coerce.date() })), 'c');
  await registers.write('c.1', 'by hand');
  for (const call of [cell.get(), cell.update(() => ({ at: new Date(0) }))].map(caught))
    expect(await call).toMatchObject({ code: ValueError.code, register: 'c.1' });
  await expect(cell.set({ at: 'never' } as never)).rejects.toThrow(BadInputError);
  await cell.set({ at: new Date(5) });
  expect(await cell.get()).toEqual({ version: 2, value: { at: new Date(5) } });
  await cell.delete();
  expect(await cell.get()).toEqual({ version: 3, value: undefined });
});

test('follow yields the latest version, skips what was replaced or trimmed, and outlasts an outage', async () => {
  const { registers, cell, open } = start({ timeoutMs: 300 });
  const leaving = new AbortController();
  const states = open().follow({ signal: leaving.signal });
  const next = async () => (await states.next()).value;
  await registers.loseMajority();
  const first = next();
  await caught(registers.read('other'));
  await registers.restoreMajority();
  expect(await first).toEqual({ version: 0, value: undefined });
  const second = next();
  await cell.set(1);
  expect(await second).toEqual({ version: 1, value: 1 });
  for (const _ of [2, 3]) await cell.update(increment);
  await cell.delete();
  await cell.trim();
  expect(await next()).toEqual({ version: 4, value: undefined });
  const last = caught(next());
  leaving.abort('left');
  expect(await last).toBe('left');
});

test('follow ends when it is left while it waits, as by a stream whose reader has gone', async () => {
  const { registers, cell } = start();
  const waits = vi.spyOn(registers, 'waitFor');
  const states = Readable.from(cell.follow()).resume();
  await expect.poll(() => waits.mock.calls.length).toBe(1);
  const error = new Error('The reader has gone.');
  states.destroy(error);
  expect(waits.mock.calls[0]?.[1]?.signal?.aborted).toBe(true);
  expect(await once(states, 'error')).toEqual([error]);
});

test('bad arguments are refused before anything is written', async () => {
  const { registers, cell, writes } = start<unknown>();
  const bad = (value: unknown) => value as never;
  const calls = [
    () => new Cell(bad({}), 'c'),
    () => new Cell(registers, bad(7)),
    () => new Cell(registers, 'c'.repeat(239)),
    () => new Cell(registers, 'a b').set(1),
    () => new Cell(registers, '').delete(),
    () => new Cell(registers.typed('other', z.number()), 'c').set(1),
    () => new Cell(registers.typed('other', z.number()), 'c').delete(),
    ...[-1, 0.5, '0', undefined].map((version) => () => cell.compareAndSet(bad(version), 1)),
    ...[undefined, new Map(), new Uint8Array(0), Promise.resolve(1)].flatMap((value) => [
      () => cell.set(value),
      () => cell.compareAndSet(0, value),
    ]),
    () => cell.update(bad(1)),
    () => cell.delete(bad(3)),
    () => cell.get({ signal: bad({}) }),
    () => cell.follow(bad(null)),
    () => cell.trim(bad({ before: 1 })),
  ];
  for (const call of calls) await expect(async () => await call(), String(call)).rejects.toThrow(BadInputError);
  expect(writes).not.toHaveBeenCalled();
});
