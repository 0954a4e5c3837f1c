import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { z } from 'zod';
import { BadInputError, RefusedError, RetiredError, UnavailableError, UnknownOutcomeError } from '../../src/index.ts';
import { claim, commit, elect, runOnce, SharedLog, withIdempotencyKey } from '../../src/recipes/index.ts';
import { retirementIn } from '../../src/recipes/retired.ts';
import { createMemoryRegisters, startTestCluster, type TestRegisters } from '../../src/testing/index.ts';
import { PATIENT } from '../support/patient.ts';

async function take<Item>(items: AsyncIterable<Item>, count = Number.POSITIVE_INFINITY): Promise<Item[]> {
  const taken: Item[] = [];
  for await (const item of items) if (taken.push(item) === count) break;
  return taken;
}

const namesOf = (items: readonly { readonly name: string | undefined }[]) => items.map(({ name }) => name);
const errorOf = (promise: Promise<unknown>) => promise.catch((error: unknown) => error);
/** A member that has not heard of a rule yet proposes the write, which is unknown then. */
const retirementOf = (promise: Promise<unknown>) => promise.catch(retirementIn);

async function inMemory() {
  const registers = createMemoryRegisters(PATIENT);
  return { registers, stop: async () => await registers[Symbol.asyncDispose]() };
}

describe.each([
  ['registers in memory', inMemory],
  ['a real cluster', () => startTestCluster(PATIENT)],
])('%s', (_, start) => {
  let registers: TestRegisters;
  let stop: () => Promise<void>;
  beforeAll(async () => {
    ({ registers, stop } = await start());
  });
  afterAll(() => stop());

  test('one of many writes wins, and all get its value', async () => {
    expect(await registers.read('race.1')).toBeUndefined();
    const outcomes = await Promise.all(Array.from({ length: 20 }, (_, value) => registers.write('race.1', value)));
    const won = outcomes.filter(({ outcome }) => outcome === 'won');
    expect(won).toHaveLength(1);
    expect(new Set(outcomes.map(({ value }) => value))).toEqual(new Set([won[0]?.value]));
    expect(await registers.find('race.1')).toMatchObject({ winner: won[0]?.opId, value: won[0]?.value });
  });

  test('bytes are kept as they were at the write, up to the limit', async () => {
    const bytes = new Uint8Array(65_536).fill(255);
    await registers.write('bytes.1', bytes);
    bytes.fill(0);
    (await registers.readBytes('bytes.1'))?.fill(1);
    expect(new Set(await registers.readBytes('bytes.1'))).toEqual(new Set([255]));
    for (const size of [65_537, 2_000_000]) {
      await expect(registers.write('bytes.2', new Uint8Array(size))).rejects.toMatchObject({ status: 413 });
    }
    await expect(registers.write('a name', 1)).rejects.toThrow(BadInputError);
  });

  test('many registers are written, read, listed and streamed', async () => {
    const entries = Array.from({ length: 2_500 }, (_, value) => ({ name: `many.${value}`, value }));
    const names = namesOf(entries).sort();
    expect(new Set((await take(registers.writeMany(entries))).map(({ outcome }) => outcome))).toEqual(new Set(['won']));
    expect(await take(registers.readMany(['many.7', 'many.none']))).toMatchObject([{ value: 7 }, { outcome: 'empty' }]);
    expect(namesOf(await take(registers.list('many.*'))).sort()).toEqual(names);
    expect(await take(registers.list('many.8', { values: true }))).toMatchObject([{ name: 'many.8', value: 8 }]);
    expect(namesOf(await take(registers.decisions({ pattern: 'many.>' }), names.length)).sort()).toEqual(names);
  });

  test('a watch and a wait get the new decisions that match', async () => {
    await registers.write('seen.old', 0);
    const watched = (async () => {
      // A decision comes twice if the stream is slow to confirm it.
      const names = new Set<string>();
      for await (const item of registers.watch('seen.new.*'))
        if (item.type === 'decided' && names.add(item.name).size === 2) break;
      return [...names];
    })();
    const waited = registers.waitFor('seen.new.2');
    for (const name of ['seen.new.1', 'seen.other', 'seen.new.2']) await registers.write(name, name);
    expect(await watched).toEqual(['seen.new.1', 'seen.new.2']);
    expect(await waited).toMatchObject({ value: 'seen.new.2' });
  });

  test('the stream gives old decisions, then new ones, and can begin at a sequence', async () => {
    await registers.write('feed.1', 1);
    const all = take(registers.decisions({ pattern: 'feed.>' }), 3);
    await registers.write('feed.2', 2);
    await registers.write('feed.3', 3);
    expect(namesOf(await all)).toEqual(['feed.1', 'feed.2', 'feed.3']);
    const from = (await all)[1]?.sequence;
    expect(namesOf(await take(registers.decisions({ pattern: 'feed.>', from }), 2))).toEqual(['feed.2', 'feed.3']);
  });

  test('the stream can begin now, without the old decisions', async () => {
    await registers.write('news.old', 1);
    await take(registers.decisions({ pattern: 'news.>' }), 1);
    const news = registers.decisions({ pattern: 'news.>', from: 'now' });
    await registers.write('news.new', 2);
    expect(namesOf(await take(news, 1))).toEqual(['news.new']);
  });

  test('a durable loop continues with the decision that the last one did not finish', async () => {
    for (const number of [1, 2, 3]) await registers.write(`bills.${number}`, number);
    const options = { pattern: 'bills.>', durable: 'billing' };
    expect(namesOf(await take(registers.decisions(options), 2))).toEqual(['bills.1', 'bills.2']);
    expect(namesOf(await take(registers.decisions(options), 2)).sort()).toEqual(['bills.2', 'bills.3']);
    await expect(take(registers.decisions({ ...options, pattern: 'other.>' }))).rejects.toThrow(BadInputError);
  });

  test('the recipes work', async () => {
    expect(await claim(registers, 'users.ada', 'account-17')).toEqual({ owner: 'account-17', isOurs: true });
    expect(await withIdempotencyKey(registers, 'pay.1', async () => 1)).toBe(1);
    expect(await withIdempotencyKey(registers, 'pay.1', async () => 2)).toBe(1);
    const results = await Promise.all(
      ['a', 'b'].map((worker) => runOnce(registers, 'job.1', worker, async () => worker)),
    );
    expect(new Set(results).size).toBe(1);
    expect(await elect(registers, 'office', 'ann')).toEqual({ epoch: 1, leader: 'ann' });
    expect(await commit(registers, 'checkouts.1', Promise.resolve())).toBe('committed');
    const log = new SharedLog<string>(registers, 'ledger');
    await log.append(['a', 'b']);
    expect(await take(log.read())).toMatchObject([{ entry: 'a' }, { entry: 'b' }]);
  });

  test.each([true, false])('a write ends unknown (takes effect: %s), and its id settles it', async (takesEffect) => {
    const name = `unknown.${takesEffect}`;
    registers.failNextWrite({ outcome: 'unknown', takesEffect });
    const error = await errorOf(registers.write(name, 'ours'));
    expect(error).toBeInstanceOf(UnknownOutcomeError);
    expect(await registers.read(name)).toBe(takesEffect ? 'ours' : undefined);
    const { opId } = error as UnknownOutcomeError;
    expect(await registers.write(name, 'ours', { opId })).toMatchObject({ outcome: 'won' });
  });

  test('a refusal hits one matching write among simultaneous ones, and no read', async () => {
    registers.failNextWrite({ outcome: 'refused', pattern: 'refused.*' });
    expect(await registers.read('refused.1')).toBeUndefined();
    const names = ['spared.1', 'refused.1', 'refused.2'];
    expect(await take(registers.writeMany(names.map((name) => ({ name, value: 1 }))))).toMatchObject([
      { outcome: 'won' },
      { outcome: 'failed', error: { code: RefusedError.code, status: 429, isRetryable: true } },
      { outcome: 'won' },
    ]);
    expect(await registers.read('refused.1')).toBeUndefined();
  });

  test('typed registers and mirrors share the faults', async () => {
    const typed = registers.typed('typed', z.number());
    await typed.write('typed.1', 1);
    await using mirror = await typed.mirror();
    expect(await mirror.read('typed.1')).toBe(1);
    registers.failNextWrite({ outcome: 'refused' });
    registers.failNextWrite({ outcome: 'unknown', takesEffect: false });
    await expect(typed.write('typed.2', 2)).rejects.toThrow(RefusedError);
    await expect(mirror.write('typed.2', 2)).rejects.toThrow(UnknownOutcomeError);
  });

  test('a retired name fails every form of write and read, and lists leave it out', async () => {
    const names = ['gone', 'gone.1', 'gone.1.x', 'gone-not'];
    await registers.writeMany(names.map((name) => ({ name, value: 1 })));
    expect(await registers.retire('gone', { dryRun: true })).toEqual({ covered: 3, examples: names.slice(0, 3) });
    expect(await registers.read('gone.1')).toBe(1);
    const waited = errorOf(registers.waitFor('gone.2'));
    expect(await registers.retire('gone')).toEqual({ isNew: true });
    await expect.poll(() => registers.retire('gone')).toEqual({ isNew: false });
    const typed = registers.typed('gone', z.number());
    const calls = [registers.write('gone.2', 2), typed.write('gone.2', 2), registers.read('gone.2'), waited];
    for (const error of await Promise.all(calls.map(retirementOf))) expect(error).toEqual(new RetiredError('gone.2'));
    expect(await take(registers.readMany(['gone.2', 'gone-not']))).toMatchObject([
      { outcome: 'failed', error: { code: 'STELE_RETIRED', register: 'gone.2', isRetryable: false } },
      { outcome: 'decided' },
    ]);
    expect(await take(registers.list('gone.>', { values: true }))).toEqual([]);
  });

  test('the stream drops the decisions of retired names, and keeps the others', async () => {
    for (const name of ['kept.1', 'kept.2', 'kept.3']) await registers.write(name, 1);
    await registers.retire('kept', { before: 3 });
    const first = async () => {
      for await (const { name } of registers.decisions({ pattern: 'kept.>' })) return name;
      return undefined;
    };
    await expect.poll(first).toBe('kept.3');
  });

  test('marks retire numbers and times before them, and none may be in the future', async () => {
    const names = ['1', '2', '2020-01-01', '2020-01-02', '2021-01-01', 'other'].map((token) => `marks.${token}`);
    await registers.writeMany(names.map((name) => ({ name, value: 1 })));
    await registers.retire('marks', { before: 2 });
    await registers.retire('marks', { before: new Date('2020-01-02') });
    expect(await registers.retire('marks', { keep: '7d', dryRun: true })).toEqual({
      covered: 2,
      examples: ['marks.2020-01-02', 'marks.2021-01-01'],
    });
    const refusal = () => errorOf(registers.retire('marks', { before: '2999-01-01' }));
    await expect.poll(refusal).toMatchObject({ status: 400 });
    await registers.retire('marks', { keep: '7d' });
    expect(await retirementOf(registers.write('marks.2022-01-01', 1))).toBeInstanceOf(RetiredError);
    expect(namesOf(await take(registers.list('marks.>')))).toEqual(['marks.2', 'marks.other']);
  });

  test('an unknown write of a name that is retired since is unknown once more, so that a loop ends', async () => {
    registers.failNextWrite({ outcome: 'unknown', takesEffect: false });
    const { opId } = (await errorOf(registers.write('late.1', 1))) as UnknownOutcomeError;
    await registers.retire('late.1');
    expect(await errorOf(registers.write('late.1', 1, { opId }))).toMatchObject({
      code: UnknownOutcomeError.code,
      isRetryable: false,
      message: expect.stringContaining('can no longer be settled'),
      cause: { code: RetiredError.code },
    });
    await expect(registers.write('late.1', 1, { opId })).rejects.toThrow(RetiredError);
  });

  test('a thousand names are retired at once', async () => {
    const names = Array.from({ length: 1_000 }, (_, index) => `people.${index}`);
    // All wait for each other, so the last one needs the time of the whole test.
    await Promise.all(names.map((name) => registers.retire(name, { timeoutMs: 180_000 })));
    const outcomes = await take(registers.readMany([...names, 'people.1000']));
    expect(outcomes.filter((one) => one.outcome === 'failed' && RetiredError.is(one.error))).toHaveLength(1_000);
    expect(outcomes.at(-1)).toMatchObject({ outcome: 'empty' });
  });

  test('without a majority calls fail, and those with time left end when it is back', async () => {
    await registers.loseMajority();
    const patient = registers.write('outage.patient', 1);
    const quick = { timeoutMs: 300 };
    const error = await errorOf(registers.write('outage.hasty', 2, quick));
    expect(error).toBeInstanceOf(UnknownOutcomeError);
    await expect(registers.read('outage.empty', quick)).rejects.toThrow(UnavailableError);
    await expect(take(registers.list('outage.>', quick))).rejects.toMatchObject({ isRetryable: true });
    await registers.restoreMajority();
    expect(await patient).toMatchObject({ outcome: 'won' });
    const { opId } = error as UnknownOutcomeError;
    expect(await registers.write('outage.hasty', 2, { opId })).toMatchObject({ outcome: 'won' });
    const names = ['outage.hasty', 'outage.patient'];
    expect(namesOf(await take(registers.list('outage.>'))).sort()).toEqual(names);
    expect(namesOf(await take(registers.decisions({ pattern: 'outage.>' }), 2)).sort()).toEqual(names);
  });

  test('the end stops waits and loops, and later calls are refused', async () => {
    const waited = errorOf(registers.waitFor('never'));
    const loops = Promise.all([take(registers.watch('never')), take(registers.decisions({ pattern: 'never' }))]);
    await registers.read('never');
    await stop();
    expect(await waited).toBeInstanceOf(RefusedError);
    expect(await loops).toEqual([[], []]);
    await expect(registers.write('late', 1)).rejects.toThrow(RefusedError);
  });
});
