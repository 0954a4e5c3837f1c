import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import * as fc from 'fast-check';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { z } from 'zod';
import { BadInputError, createRegisters, type RegisterClient } from '../../src/index.ts';
import { type ServiceWorld, startServiceWorld } from '../support/service-world.ts';
import { ANY_VALUE, JSON_VALUE, nextName, SEEDED, spoil } from './any-value.ts';

let world: ServiceWorld;
let registers: RegisterClient;
beforeAll(async () => {
  world = await startServiceWorld();
  registers = createRegisters(world.client, { timeoutMs: 30_000, tryTimeoutMs: 30_000 });
});
afterAll(() => world.close());
beforeEach(() => {
  world.member.writes.length = 0;
});

/** Returns the result, or undefined if the call was refused and wrote nothing. */
async function unlessRefused<Result>(call: Promise<Result>): Promise<Result | undefined> {
  const writes = world.member.writes.length;
  try {
    return await call;
  } catch (error) {
    expect(error).toBeInstanceOf(BadInputError);
    expect(world.member.writes).toHaveLength(writes);
    return undefined;
  }
}

const slowly = { '~standard': { validate: (value: unknown) => sleep(0, { value }) } };

describe.each([
  ['a write', () => registers],
  ['a typed write', () => registers.typed('values', z.unknown())],
  ['a write with an asynchronous schema', () => registers.typed('values', slowly)],
])('%s', (_, of) => {
  test('stores JSON as it is at the call', async () =>
    await fc.assert(
      fc.property(JSON_VALUE, async (value) => {
        const [name, expected, options] = [nextName('values'), structuredClone(value), { opId: 'op-1' }];
        const writing = of().write(name, value, options);
        spoil(value);
        options.opId = 'op-2';
        expect(await writing).toMatchObject({ outcome: 'won', winner: 'op-1' });
        for (const got of [(await writing).value, await of().read(name)]) expect(got).toStrictEqual(expected);
      }),
      SEEDED,
    ));

  test('of anything is refused, or gives the winner, a loser and a reader the same value', async () =>
    await fc.assert(
      fc.property(ANY_VALUE, async (value) => {
        const name = nextName('values');
        const won = await unlessRefused(of().write(name, value));
        if (won === undefined) return;
        expect((await of().write(name, 'other')).value).toStrictEqual(won.value);
        expect(await of().read(name)).toStrictEqual(won.value);
      }),
      SEEDED,
    ));

  test('of what encodeExactly accepts comes back equal', async () =>
    await fc.assert(
      fc.property(ANY_VALUE, async (value) => {
        const name = nextName('values');
        const bytes = await unlessRefused(of().encodeExactly(name, value));
        if (bytes === undefined) return;
        await of().write(name, bytes);
        expect(await of().read(name)).toEqual(value);
      }),
      SEEDED,
    ));
});

test('a getter is read once, so the value that was checked is stored', async () => {
  const totals = [5, Number.NaN];
  const value = Object.defineProperty({}, 'total', { get: () => totals.shift(), enumerable: true });
  expect((await registers.write('getters.1', value)).value).toEqual({ total: 5 });
});

describe('a typed write', () => {
  let count = 0;
  test.each([
    ['a Date that would be text', z.object({ at: z.date() }), { at: new Date(0) }, /stored form .* at: /],
    ['a random default', z.object({ id: z.string().default(randomUUID) }), {}, /generates value\.id/],
    ['the time as a default', z.object({ at: z.number().default(Date.now) }), {}, /generates value\.at/],
    ['a Date as a default', z.object({ at: z.coerce.date().default(() => new Date()) }), {}, /generates value\.at/],
    ['a counting transform', z.string().transform((text) => `${text}${count++}`), 'a', /generates value /],
  ])('with %s is refused before it is sent', async (_, schema, value, why) => {
    const refusal = { code: 'STELE_BAD_INPUT', message: expect.stringMatching(why) };
    await expect(registers.typed('typed', schema).write('typed.1', value as never)).rejects.toMatchObject(refusal);
    expect(world.member.writes).toEqual([]);
  });

  test('may leave a constant default to the schema, and write a Date that the schema restores', async () => {
    const schema = z.object({ at: z.coerce.date(), role: z.string().default('guest') });
    const typed = registers.typed('typed', schema);
    const expected = { at: new Date(0), role: 'guest' };
    expect(
      (await typed.write('typed.2', (await typed.encodeExactly('typed.2', { at: new Date(0) })) as never)).value,
    ).toEqual(expected);
    expect((await typed.write('typed.3', { at: new Date(0) })).value).toEqual(expected);
    expect(await typed.untyped().read('typed.3')).toEqual({ at: '1970-01-01T00:00:00.000Z' });
  });
});

describe('writeMany', () => {
  test('writes if it is awaited, and returns the outcomes', async () => {
    const entries = [1, 2].map((value) => ({ name: `awaited.${value}`, value }));
    expect(await registers.writeMany(entries)).toMatchObject([{ outcome: 'won' }, { outcome: 'won' }]);
    expect(world.member.writes).toHaveLength(2);
    const again: string[] = [];
    for await (const { outcome } of await registers.writeMany(entries)) again.push(outcome);
    expect(again).toEqual(['lost', 'lost']);
  });

  test('takes an array at the call, and an entry of a source when it reads it', async () => {
    const entries = [{ name: 'taken.0', value: { count: 0 } }];
    const outcomes = registers.writeMany(entries);
    const [entry = { name: '', value: { count: 0 } }] = entries.splice(0);
    await outcomes;
    function* reusing() {
      for (const count of [1, 2])
        yield Object.assign(entry, { name: `taken.${count}`, value: Object.assign(entry.value, { count }) });
    }
    await registers.typed('taken', slowly).writeMany(reusing());
    const stored = world.member.writes.map(({ name, value }) => `${name} ${value}`);
    expect(stored).toEqual([0, 1, 2].map((count) => `taken.${count} {"count":${count}}`));
  });

  test('throws the reason of an abort while its source waits, and does not write what comes later', async () => {
    const controller = new AbortController();
    let isClosed = false;
    async function* entries() {
      try {
        controller.abort('enough');
        yield await sleep(20, { name: 'late.1', value: 1 });
      } finally {
        isClosed = true;
      }
    }
    await expect(Promise.resolve(registers.writeMany(entries(), controller))).rejects.toBe('enough');
    await expect.poll(() => isClosed).toBe(true);
    await registers.read('late.1');
    expect(world.member.writes).toEqual([]);
  });

  test('does not retry a write after its loop was left', async () => {
    world.member.nextWrites.push(...Array(2).fill(() => ({ outcome: 'refused', code: 429, error: 'Busy.' })));
    const entries = ['..', 'left.1', 'left.2'].map((name) => ({ name, value: 1 }));
    for await (const _ of registers.writeMany(entries)) {
      await expect.poll(() => world.member.nextWrites).toEqual([]);
      world.member.nextWrites.push(...Array(100).fill(() => ({ outcome: 'refused', code: 429, error: 'Busy.' })));
      break;
    }
    await registers.read('left.1');
    const tried = world.member.writes.length;
    await sleep(300);
    world.member.nextWrites.length = 0;
    expect(world.member.writes).toHaveLength(tried);
  });
});

test.each<[string, (wrong: never) => unknown, unknown]>([
  ['a name for readMany', (wrong) => registers.readMany(wrong), 'leader'],
  ['a promise for readMany', (wrong) => registers.readMany(wrong), Promise.resolve(['a'])],
  ['an entry for writeMany', (wrong) => registers.writeMany(wrong), { name: 'a', value: 1 }],
  ['a pattern for the options of decisions', (wrong) => registers.decisions(wrong), 'news.>'],
  ['options for the pattern of watch', (wrong) => registers.watch(wrong), { pattern: 'news.>' }],
  ['options for the pattern of list', (wrong) => registers.list(wrong), { values: true }],
  ['true for the options of list', (wrong) => registers.list('a.>', wrong), true],
  ['an id for the options of write', (wrong) => registers.write('a', 1, wrong), 'op-1'],
  ['a duration for the options of waitFor', (wrong) => registers.waitFor('a', wrong), 5_000],
  ['a signal for the options of read', (wrong) => registers.read('a', wrong), AbortSignal.abort()],
  ['a size for the options of mirror', (wrong) => registers.mirror('a.>', wrong), 1_000],
  ['a prefix for the options of createRegisters', (wrong) => createRegisters(world.client, wrong), 'jobs'],
  ['a function for a schema', (wrong) => registers.typed('a', wrong), String],
  ['manual acknowledgements without a durable', (wrong) => registers.decisions(wrong), { ack: 'manual' }],
])('%s is refused', async (_, call, wrong) => {
  await expect((async () => call(wrong as never))()).rejects.toBeInstanceOf(BadInputError);
  expect(world.member.writes).toEqual([]);
});
