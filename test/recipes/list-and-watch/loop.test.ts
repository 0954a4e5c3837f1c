import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import { z } from 'zod';
import { BadInputError, type RegisterClient, ValueError } from '../../../src/index.ts';
import { KnownNames } from '../../../src/recipes/list-and-watch/known-names.ts';
import { listAndWatch } from '../../../src/recipes/list-and-watch/list-and-watch.ts';
import { createMemoryRegisters } from '../../../src/testing/index.ts';

const iterate = (...given: Parameters<typeof listAndWatch>) => listAndWatch(...given)[Symbol.asyncIterator]();
const CAUGHT_UP = { done: false, value: { type: 'caught-up' } };

test('it yields what is there, says so, and goes on with what is new', async () => {
  await using registers = createMemoryRegisters();
  await registers.writeMany(['a.1', 'a.2', 'a.3', 'b.1'].map((name) => ({ name, value: name.length })));
  await registers.retire('a.2');
  const seen: string[] = [];
  for await (const item of listAndWatch(registers.typed('a', z.number()), 'a.*')) {
    seen.push(item.type === 'decided' ? `${item.name}=${item.value.toFixed()}` : item.type);
    if (seen.length === 5) break;
    if (seen.length >= 3) await registers.write(`a.${seen.length + 1}`, 0);
  }
  expect(seen).toEqual(['a.1=3', 'a.3=3', 'caught-up', 'a.4=0', 'a.5=0']);
});

test('once the stream delivers, it lists once more and then no longer', async () => {
  await using registers = createMemoryRegisters();
  const items = iterate(registers, 'a.*', { relistMs: 10 });
  await items.next();
  await registers.write('a.1', 1);
  await items.next();
  const waiting = items.next();
  const list = vi.spyOn(registers, 'list');
  const listsInAWhile = async () => {
    list.mockClear();
    await sleep(200);
    return list.mock.calls.length;
  };
  await expect.poll(listsInAWhile, { timeout: 10_000 }).toBe(0);
  await items.return?.();
  expect(await waiting).toMatchObject({ done: true });
});

test('names that have doubled are due for a list, which forgets the retired ones', async () => {
  await using registers = createMemoryRegisters();
  await registers.write('a.5000', 1);
  const known = new KnownNames(registers, 'a.*');
  for (let number = 4_000; number <= 5_000; number += 1) known.add(`a.${number}`);
  await registers.retire('a', { before: 5_000 });
  expect(known.haveDoubled).toBe(true);
  expect(await known.listNew(new AbortController().signal).next()).toMatchObject({ done: true });
  expect([known.haveDoubled, known.add('a.4999'), known.add('a.5000')]).toEqual([false, true, false]);
});

test('a signal makes a waiting loop throw its reason, and disposal ends it', async () => {
  const registers = createMemoryRegisters();
  const leaving = new AbortController();
  const loops = [iterate(registers, 'a.*', { signal: leaving.signal }), iterate(registers, 'a.*')];
  expect(await Promise.all(loops.map((items) => items.next()))).toEqual([CAUGHT_UP, CAUGHT_UP]);
  const [aborted, disposed] = loops.map((items) => items.next());
  leaving.abort('enough');
  await expect(aborted).rejects.toBe('enough');
  await registers[Symbol.asyncDispose]();
  expect(await disposed).toMatchObject({ done: true });
});

test('a value that does not match the schema is not skipped', async () => {
  await using registers = createMemoryRegisters();
  await registers.write('a.1', 'one');
  await expect(iterate(registers.typed('a', z.number()), 'a.*').next()).rejects.toThrow(ValueError);
});

test.each([
  ['a..b', {}],
  [undefined, {}],
  ['a.*', { relistMs: 0 }],
  ['a.*', { relistMs: '5s' }],
  ['a.*', { signal: 1 }],
  ['a.*', new AbortController().signal],
])('the pattern %j with %j is refused at the call', async (pattern, options) => {
  await using registers = createMemoryRegisters();
  expect(() => listAndWatch(registers, pattern as string, options as object)).toThrow(BadInputError);
});

test('registers that cannot list are refused', () => {
  expect(() => listAndWatch({} as RegisterClient, 'a.*')).toThrow(BadInputError);
});
