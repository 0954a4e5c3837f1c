import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { BadInputError, RefusedError, type RegisterClient } from '../../src/index.ts';
import { InProgressError, lead, runIdempotent } from '../../src/recipes/index.ts';
import { createMemoryRegisters, startTestCluster, type TestRegisters } from '../../src/testing/index.ts';
import { sample } from '../support/long.ts';
import { PATIENT } from '../support/patient.ts';

const KILLED = { outcome: 'killed' };
const forever = () => new Promise<never>(() => undefined);

async function inMemory() {
  const registers = createMemoryRegisters(PATIENT);
  return { registers, stop: async () => await registers[Symbol.asyncDispose]() };
}

const BACKENDS = [
  ['in memory', inMemory],
  ['on a real cluster', () => startTestCluster(PATIENT)],
] as const;

describe.each(sample(BACKENDS, 1))('a process %s', (_, start) => {
  let registers: TestRegisters;
  let stop: () => Promise<void>;
  beforeAll(async () => {
    ({ registers, stop } = await start());
  });
  afterAll(() => stop());

  async function namesOf(pattern: string): Promise<string[]> {
    const names: string[] = [];
    for await (const { name } of registers.list(pattern)) names.push(name);
    return names;
  }

  test('that is not killed returns or throws as its function does', async () => {
    const written = registers.spawn(async (own) => (await own.writeMany([{ name: 'plain.1', value: 1 }])).length);
    expect(await written.done).toEqual({ outcome: 'returned', result: 1 });
    await expect(registers.spawn((own) => own.write('a..b', 1)).done).rejects.toThrow(BadInputError);
  });

  test.each([
    [true, ['1', '2', '3']],
    [false, ['1', '2']],
  ])('dies at its third write, which takes effect: %s', async (takesEffect, written) => {
    const reached: unknown[] = [];
    const main = async (own: RegisterClient) => {
      try {
        await own.write(`${takesEffect}.1`, 1, { opId: 'once' });
        await own.write(`${takesEffect}.1`, 1, { opId: 'once' });
        await Promise.any([2, 3, 4].map((number) => own.write(`${takesEffect}.${number}`, 1)));
      } finally {
        reached.push('finally');
      }
    };
    expect(await registers.spawn(main, { killAtWrite: { number: 3, takesEffect } }).done).toEqual(KILLED);
    expect(await namesOf(`${takesEffect}.*`)).toEqual(written.map((number) => `${takesEffect}.${number}`));
    expect(reached).toEqual([]);
  });

  test('gets no answer, error or item after its death, however it asks', async () => {
    const spawned = registers.spawn(async (own) => ({
      own,
      mirror: await own.mirror('dead.>'),
      watch: own.watch('dead.>'),
    }));
    const done = await spawned.done;
    if (done.outcome === 'killed') throw new Error('It was killed too early.');
    const { own, mirror, watch } = done.result;
    const first = (items: AsyncIterable<unknown>) => items[Symbol.asyncIterator]().next();
    const earlier = [own.waitFor('dead.never', { timeoutMs: 20 }), first(watch)];
    await spawned.kill();
    const later = [
      own.write('dead.1', 1, { timeoutMs: 20 }),
      own.untyped().read('dead.1'),
      mirror.write('dead.2', 1),
      own.writeMany([{ name: 'dead.3', value: 1 }]),
      own.ping('dead.4'),
      ...[own.list('dead.>'), own.readMany(['dead.1']), own.watch('dead.>'), own.decisions()].map(first),
    ];
    await registers.write('dead.other', 1);
    expect(await Promise.race([...earlier, ...later, sleep(200, 'silence')])).toBe('silence');
    expect(await namesOf('dead.>')).toEqual(['dead.other']);
  });

  test('neither renews nor releases its key, and its result is lost with it', async () => {
    const job = {
      scope: 'jobs',
      caller: 'cron',
      key: 'k',
      payload: 1,
      leaseMs: 60_000,
      waitMs: 0,
      releaseOnError: true,
    };
    const spawned = registers.spawn((own) =>
      runIdempotent(own, job, async (): Promise<string> => {
        await spawned.kill();
        return 'first';
      }),
    );
    expect(await spawned.done).toEqual(KILLED);
    await expect(runIdempotent(registers, job, () => 'second')).rejects.toThrow(InProgressError);
    await registers.passTime(60_000);
    expect(await runIdempotent(registers, job, () => 'second')).toMatchObject({ result: 'second', attempt: 2 });

    const renewing = registers.spawn((own) => runIdempotent(own, { ...job, scope: 'renewed', leaseMs: 60 }, forever));
    await expect.poll(async () => (await namesOf('renewed.>')).length).toBeGreaterThan(3);
    await renewing.kill();
    await sleep(100);
    const names = await namesOf('renewed.>');
    await sleep(200);
    expect(await namesOf('renewed.>')).toEqual(names);
  });

  test('that leads does not resign, and answers no ping', async () => {
    const leaving = new AbortController();
    const work = ({ signal }: { signal: AbortSignal }) => sleep(60_000, undefined, { signal });
    const leader = registers.spawn((own) => lead(own, 'office', work, { signal: leaving.signal, leaseMs: 1_000 }));
    await registers.waitFor('office.epoch-1.began');
    await leader.kill();
    leaving.abort();
    await expect.poll(() => registers.ping('office.epoch-1')).toBe('nobody');
    expect(await lead(registers, 'office', ({ epoch }) => epoch)).toBeGreaterThan(1);
    expect(await registers.find('office.epoch-1.ended')).toBeUndefined();
  });
});

test('disposal kills a process, and lets its calls fail, so that it leaves no timers', async () => {
  const registers = createMemoryRegisters();
  let failure: unknown;
  const spawned = registers.spawn((own) => own.waitFor('never').catch((error: unknown) => (failure = error)));
  await registers.read('never');
  await registers[Symbol.asyncDispose]();
  expect(await spawned.done).toEqual(KILLED);
  await expect.poll(() => failure).toBeInstanceOf(RefusedError);
});

test('a process that is killed at once never runs', async () => {
  await using registers = createMemoryRegisters();
  await registers.spawn((own) => own.write('early', 1)).kill();
  expect(await registers.read('early')).toBeUndefined();
});

test.each([{ number: 0, takesEffect: true }, { number: 1 }, 3, null])('killAtWrite %j is refused', async (fatal) => {
  await using registers = createMemoryRegisters();
  expect(() => registers.spawn(() => 1, { killAtWrite: fatal as never })).toThrow(BadInputError);
});
