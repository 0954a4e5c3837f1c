import { deserialize, serialize } from 'node:v8';
import * as fc from 'fast-check';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { z } from 'zod';
import { BadInputError, createRegisters, type Registers } from '../../src/index.ts';
import * as recipes from '../../src/recipes/index.ts';
import { ANY_VALUE, JSON_VALUE, nextName, SEEDED, spoil } from '../client/any-value.ts';
import { type ServiceWorld, startServiceWorld } from '../support/service-world.ts';

let world: ServiceWorld;
let registers: Registers;
beforeAll(async () => {
  world = await startServiceWorld();
  registers = createRegisters(world.client, { timeoutMs: 30_000, tryTimeoutMs: 30_000 });
});
afterAll(() => world.close());
beforeEach(() => {
  world.member.writes.length = 0;
});

/** Returns what JSON makes of a member of an object. */
const kept = (value: unknown): unknown => JSON.parse(JSON.stringify({ value })).value;

async function entriesOf<Entry>(log: recipes.SharedLog<Entry>): Promise<Entry[]> {
  const entries: Entry[] = [];
  for await (const { entry } of log.read()) entries.push(entry);
  return entries;
}

type Once = (from: Registers, name: string, work: () => Promise<never>) => Promise<unknown>;
const idempotent: Once = (from, name, work) => recipes.withIdempotencyKey(from, name, work);
const once: Once = (from, name, work) => recipes.runOnce(from, name, 'worker', work);

/** Calls a recipe three times, checks that the work ran once, and returns what each caller got. */
async function thrice(recipe: Once, result: unknown, from = registers): Promise<unknown[]> {
  const name = nextName('results');
  let runs = 0;
  const work = async () => {
    runs += 1;
    return result as never;
  };
  const call = () => recipe(from, name, work).catch((error: unknown) => error);
  const got = [await call(), await call(), await call()];
  expect(runs).toBe(1);
  return got;
}

const isLoss = (got: unknown) => got instanceof Error && /ran, and is not run again/.test(got.message);

describe.each([
  ['withIdempotencyKey', idempotent],
  ['runOnce', once],
])('%s', (_, recipe) => {
  test('gives every caller what JSON makes of the result, or tells every caller that it is lost', async () =>
    await fc.assert(
      fc.property(ANY_VALUE, async (value) => {
        const got = await thrice(recipe, { value });
        if (!got.every(isLoss)) expect(got).toEqual(Array(3).fill(kept({ value })));
      }),
      SEEDED,
    ));

  test('loses no result that is JSON, and returns 0 for -0', async () =>
    await fc.assert(
      fc.property(JSON_VALUE, async (json) => {
        expect(await thrice(recipe, { json, zeros: [-0] })).toStrictEqual(Array(3).fill({ json, zeros: [0] }));
      }),
      { ...SEEDED, numRuns: 30 },
    ));

  test('gives every caller a Date as text, unless the codec keeps it', async () => {
    const result = { at: new Date(0) };
    expect(await thrice(recipe, result)).toEqual(Array(3).fill({ at: '1970-01-01T00:00:00.000Z' }));
    const keeping = createRegisters(world.client, { codec: { encode: serialize, decode: deserialize } });
    expect(await thrice(recipe, result, keeping)).toEqual(Array(3).fill(result));
  });
});

const keyed: Once = async (from, scope, work) =>
  (await recipes.runIdempotent(from, { scope, caller: 'ann', key: 'k', payload: 1 }, work)).result;

test.each([
  ['runOnce', once],
  ['runIdempotent', keyed],
])('%s gives every caller bytes in their class, and leaves an object that only looks like them', async (_, recipe) => {
  const buffers = [Buffer.from('{"error":"no"}'), Buffer.alloc(0), Buffer.alloc(20_000, 200)];
  for (const result of [...buffers, Uint8Array.of(255), Uint8Array.of(49).buffer, Buffer.of(1).toJSON()]) {
    expect(await thrice(recipe, result)).toStrictEqual(Array(3).fill(result));
  }
});

test('runOnce tells every caller of bytes that no register can hold', async () => {
  expect((await thrice(once, Buffer.alloc(70_000))).map(isLoss)).toEqual([true, true, true]);
});

describe('withIdempotencyKey', () => {
  test.each([Buffer.from('4711'), Buffer.of(255), new TextEncoder().encode('null'), Uint8Array.of(49).buffer])(
    'returns the bytes %o in their class, and stores them as they are',
    async (bytes) => {
      expect(await thrice(idempotent, bytes)).toStrictEqual(Array(3).fill(bytes));
      const claim = expect.any(Buffer);
      expect(world.member.writes.map(({ value }) => value)).toEqual([claim, Buffer.from(new Uint8Array(bytes))]);
    },
  );

  test('over typed registers runs the handler once, also if its result does not fit', async () => {
    const typed = registers.typed('results', z.object({ receipt: z.number() }));
    expect(await thrice(idempotent, { receipt: 1 }, typed)).toEqual(Array(3).fill({ receipt: 1 }));
    for (const got of await thrice(idempotent, { receipt: '1' }, typed)) {
      expect(got).toMatchObject({ code: 'STELE_VALUE', message: expect.stringMatching(/not run again.*receipt: /) });
    }
  });
});

/** Runs a call, and returns undefined if it was refused and wrote nothing. */
async function unlessRefused<Result>(call: () => Promise<Result>): Promise<Result | undefined> {
  const writes = world.member.writes.length;
  try {
    return await call();
  } catch (error) {
    expect(error).toBeInstanceOf(BadInputError);
    expect(world.member.writes).toHaveLength(writes);
    return undefined;
  }
}

test('claim and elect refuse an owner, or name that owner to everybody', async () =>
  await fc.assert(
    fc.property(fc.oneof(ANY_VALUE, fc.string({ unit: 'binary' })), async (given) => {
      const [name, owner] = [nextName('owners'), given as string];
      const claimed = await unlessRefused(() => recipes.claim(registers, name, owner));
      const term = await unlessRefused(() => recipes.elect(registers, name, owner));
      const mayBeRefused = typeof given !== 'string' || given.trim() === '';
      if (mayBeRefused && claimed === undefined && term === undefined) return;
      expect([claimed, term]).toEqual([
        { owner, isOurs: true },
        { epoch: 1, leader: owner },
      ]);
      expect(await recipes.claim(registers, name, 'somebody else')).toEqual({ owner, isOurs: false });
      expect(await recipes.currentTerm(registers, name)).toEqual(term);
    }),
    SEEDED,
  ));

test('elect and nextTerm refuse an epoch, or go on to the next one', async () =>
  await fc.assert(
    fc.property(fc.oneof(ANY_VALUE, fc.maxSafeInteger(), fc.double(), fc.nat().map(String)), async (epoch) => {
      const [electionName, ended] = [nextName('offices'), { epoch, leader: 'a' } as recipes.Term];
      const term = await unlessRefused(() => recipes.elect(registers, electionName, 'b', ended));
      expect(await unlessRefused(() => recipes.nextTerm(registers, electionName, ended))).toEqual(term);
      if (term !== undefined) expect(BigInt(term.epoch)).toBe(BigInt(epoch as number) + 1n);
      expect(term === undefined || typeof epoch === 'number').toBe(true);
    }),
    SEEDED,
  ));

test('commit and fateOf refuse their arguments, or agree', async () =>
  await fc.assert(
    fc.property(
      fc.oneof(
        ANY_VALUE,
        ANY_VALUE.map((value) => Promise.resolve(value)),
      ),
      ANY_VALUE,
      async (prepared, patience) => {
        const name = nextName('transactions');
        const fate = await unlessRefused(() => recipes.commit(registers, name, prepared as Promise<unknown>));
        const isDeclined = [await prepared].flat(Number.POSITIVE_INFINITY as 1).includes(false);
        const expected = isDeclined ? 'aborted' : 'committed';
        expect(fate).toBe(prepared instanceof Promise ? expected : undefined);
        if (fate === undefined) return;
        expect([undefined, fate]).toContain(
          await unlessRefused(() => recipes.fateOf(registers, name, patience as number)),
        );
      },
    ),
    SEEDED,
  ));

describe('SharedLog', () => {
  test('refuses all entries of a call, or returns what JSON makes of all of them', async () =>
    await fc.assert(
      fc.property(fc.array(ANY_VALUE, { minLength: 1, maxLength: 2 }), async (entries) => {
        const name = nextName('logs');
        const positions = await unlessRefused(() => new recipes.SharedLog(registers, name).append(entries));
        expect(await entriesOf(new recipes.SharedLog(registers, name))).toEqual(
          positions === undefined ? [] : entries.map((entry) => (Buffer.isBuffer(entry) ? entry : kept(entry))),
        );
      }),
      SEEDED,
    ));

  test('returns a Buffer as a Buffer, and leaves an object that only looks like one', async () => {
    const [name, entries] = [nextName('logs'), [Buffer.from('4711'), Buffer.of(1).toJSON()]];
    await new recipes.SharedLog(registers, name).append(entries);
    expect(await entriesOf(new recipes.SharedLog(registers, name))).toStrictEqual(entries);
  });

  test('takes entries as they are at the call', async () => {
    const log = new recipes.SharedLog(registers, nextName('logs'));
    const at = new Date(0);
    const entries = [{ amounts: [5] }, { at }];
    const appending = log.append(entries);
    at.setTime(1);
    spoil(entries);
    await appending;
    expect(await entriesOf(log)).toEqual([{ amounts: [5] }, { at: '1970-01-01T00:00:00.000Z' }]);
  });

  test('takes one write for each of 300 concurrent appends, and keeps their order', async () => {
    const log = new recipes.SharedLog<number>(registers, nextName('logs'));
    const numbers = [...Array(300).keys()];
    expect((await Promise.all(numbers.map((number) => log.append([number])))).flat()).toEqual(numbers);
    expect(world.member.writes).toHaveLength(300);
    expect(await entriesOf(log)).toEqual(numbers);
  });

  test('fails only the call whose entry is too large, and later entries come after the others', async () => {
    const name = nextName('logs');
    const log = new recipes.SharedLog<string>(registers, name);
    const calls = await Promise.allSettled(['x'.repeat(70_000), 'a'].map((entry) => log.append([entry])));
    expect(calls).toMatchObject([{ reason: { status: 413 } }, { value: [1] }]);
    await new recipes.SharedLog(registers, name).append(['b']);
    expect(await entriesOf(log)).toEqual(['a', 'b']);
  });
});

test.each<[string, (wrong: never) => unknown, unknown]>([
  ['an office', (wrong) => recipes.currentTerm(registers, wrong), undefined],
  ['a term that was not awaited', (wrong) => recipes.elect(registers, 'a', 'b', wrong), Promise.resolve({ epoch: 1 })],
  ['a job', (wrong) => recipes.runOnce(registers, wrong, 'a', async () => 1), undefined],
  ['work that has begun', (wrong) => recipes.runOnce(registers, 'a', 'b', wrong), Promise.resolve(1)],
  ['a handler that has begun', (wrong) => recipes.withIdempotencyKey(registers, 'a', wrong), Promise.resolve(1)],
  ['a patience', (wrong) => recipes.fateOf(registers, 'a', wrong), undefined],
  ['a log', (wrong) => new recipes.SharedLog(registers, wrong), undefined],
  ['one entry for a list of them', (wrong) => new recipes.SharedLog(registers, 'a').append(wrong), 'text'],
  ['a position', (wrong) => new recipes.SharedLog(registers, 'a').read(wrong), '1'],
])('%s of the wrong type is refused before any write', async (_, call, wrong) => {
  await expect((async () => call(wrong as never))()).rejects.toBeInstanceOf(BadInputError);
  expect(world.member.writes).toEqual([]);
});
