import { getEventListeners, once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { z } from 'zod';
import { BadInputError, RefusedError, RetiredError } from '../../../src/index.ts';
import { currentTerm, elect, lead, nextTerm, type OwnTerm } from '../../../src/recipes/index.ts';
import { createMemoryRegisters, type TestRegisters } from '../../../src/testing/index.ts';
import { campaign } from './candidacy.ts';

/** No test waits for this lease, so a busy machine cannot end it. */
const LONG_MS = 60_000;

let registers: TestRegisters;
beforeEach(() => {
  registers = createMemoryRegisters();
});
afterEach(() => registers[Symbol.asyncDispose]());

/** Lists all registers, without the part of the name that they share. */
async function names(): Promise<string[]> {
  const found: string[] = [];
  for await (const { name } of registers.list()) found.push(name.replace('billing.epoch-', ''));
  return found;
}

async function startLeader(leaseMs = LONG_MS) {
  const leader = campaign(registers, 'billing', leaseMs);
  await expect.poll(leader.epochs).toHaveLength(1);
  return leader;
}

describe('lead resigns and settles', () => {
  test('with the result of its work, which gets the term that currentTerm shows', async () => {
    const { signal } = new AbortController();
    const term = await lead(registers, 'billing', (own) => own, { signal });
    expect(await currentTerm(registers, 'billing')).toEqual({ epoch: 1, leader: term.leader });
    expect(await names()).toEqual(['1', '1.began', '1.ended']);
    expect(getEventListeners(signal, 'abort')).toEqual([]);
  });

  test('with the error of its work', async () => {
    const error = new Error('no paper');
    await expect(lead(registers, 'billing', () => Promise.reject(error))).rejects.toBe(error);
    expect(await names()).toContain('1.ended');
  });

  test('with the reason of its signal, only after the work has ended', async () => {
    const shutdown = new AbortController();
    let whileEnding: unknown;
    const work = async ({ signal }: OwnTerm) => {
      shutdown.abort('SIGTERM');
      whileEnding = [signal.reason, await registers.ping('billing.epoch-1'), await names()];
      await sleep(1, undefined, { signal });
    };
    await expect(lead(registers, 'billing', work, { signal: shutdown.signal })).rejects.toBe('SIGTERM');
    expect(whileEnding).toEqual(['SIGTERM', 'answered', ['1', '1.began']]);
    expect([await registers.ping('billing.epoch-1'), (await names()).at(-1)]).toEqual(['nobody', '1.ended']);
  });

  test('with an AbortError as a leader and as a follower, and keeps no listener', async () => {
    const shutdown = new AbortController();
    const { signal } = shutdown;
    const run = () => lead(registers, 'billing', (term) => once(term.signal, 'abort'), { signal, leaseMs: LONG_MS });
    const ended = Promise.allSettled([run(), run()]);
    await expect.poll(names).toContain('1.began');
    shutdown.abort();
    expect(await ended).toMatchObject(Array(2).fill({ reason: { name: 'AbortError' } }));
    expect([await names(), getEventListeners(signal, 'abort')]).toEqual([['1', '1.began', '1.ended'], []]);
  });

  test('with an error that the work has while it shuts down', async () => {
    const shutdown = new AbortController();
    const work = () => {
      shutdown.abort();
      throw new Error('not flushed');
    };
    await expect(lead(registers, 'billing', work, { signal: shutdown.signal })).rejects.toThrow('not flushed');
  });

  test.each<[string, (signal: AbortSignal) => Promise<unknown>]>([
    ['a write', (signal) => registers.write('invoices.1', 'sent', { signal })],
    [
      'a call whose error is wrapped',
      (signal) => sleep(LONG_MS, 0, { signal }).catch((cause) => Promise.reject(new Error('not sent', { cause }))),
    ],
    [
      'a call that fails as those of axios do',
      (signal) =>
        once(signal, 'abort').then(() => Promise.reject(Object.assign(new Error(), { name: 'CanceledError' }))),
    ],
  ])('with the reason of its signal, if that interrupts %s', async (_, call) => {
    const shutdown = new AbortController();
    const work = ({ signal }: OwnTerm) => Promise.all([call(signal), shutdown.abort('SIGTERM')]);
    await expect(lead(registers, 'billing', work, { signal: shutdown.signal })).rejects.toBe('SIGTERM');
  });

  test('also without a majority', async () => {
    const work = () => registers.loseMajority().then(() => 'done');
    expect(await lead(registers, 'billing', work)).toBe('done');
  });
});

test('a signal that has aborted starts nothing, and one that aborts in an outage ends the campaign', async () => {
  await expect(lead(registers, 'billing', () => 1, { signal: AbortSignal.abort('early') })).rejects.toBe('early');
  expect(await names()).toEqual([]);
  await registers.loseMajority();
  expect(await campaign(registers, 'billing').stop()).toMatchObject({ name: 'AbortError' });
});

test('many elections share the listeners of one signal, and all end with it', async () => {
  const shutdown = new AbortController();
  const { signal } = shutdown;
  const work = vi.fn((term: OwnTerm) => once(term.signal, 'abort'));
  const campaigns = Array.from({ length: 22 }, (_, at) =>
    lead(registers, `office-${at % 11}`, work, { signal, leaseMs: LONG_MS }).catch((error: unknown) => error),
  );
  await expect.poll(() => work.mock.calls).toHaveLength(11);
  const listeners = getEventListeners(signal, 'abort').length;
  shutdown.abort('SIGTERM');
  expect(new Set(await Promise.all(campaigns))).toEqual(new Set(['SIGTERM']));
  // The recipe has one, and the client another.
  expect(listeners).toBeLessThanOrEqual(2);
  expect(getEventListeners(signal, 'abort')).toEqual([]);
});

test('candidates take turns without waiting for a lease, and a waiting one leaves no trace', async () => {
  const first = await startLeader();
  await campaign(registers, 'billing', LONG_MS).stop();
  const turns = Promise.all(
    [1, 2, 3].map(() => lead(registers, 'billing', ({ epoch }) => epoch, { leaseMs: LONG_MS })),
  );
  await first.stop();
  expect((await turns).toSorted()).toEqual([2, 3, 4]);
});

test.each([
  { outcome: 'unknown', takesEffect: true },
  { outcome: 'unknown', takesEffect: false },
  { outcome: 'refused' },
] as const)('each write is repeated after %j', async (fault) => {
  for (const pattern of ['billing.epoch-1', 'billing.*.began', 'billing.*.ended'])
    registers.failNextWrite({ ...fault, pattern });
  expect(await lead(registers, 'billing', ({ epoch }) => epoch)).toBe(1);
  expect(await names()).toEqual(['1', '1.began', '1.ended']);
});

describe('with the clock of stele/testing', () => {
  test('a lease ends, and its leader campaigns again', async () => {
    const leader = await startLeader();
    await registers.passTime(LONG_MS);
    await expect.poll(leader.epochs).toEqual([1, 2]);
    expect(leader.terms[0]?.signal.reason.message).toBe(
      'Term 1 of billing is over: its lease could not be renewed in time.',
    );
  });

  test('work that fails after a pause, before any timer has fired, does not end the campaign', async () => {
    const work = ({ epoch }: OwnTerm) => {
      if (epoch > 1) return epoch;
      void registers.passTime(LONG_MS);
      throw new Error('The database has a higher epoch.');
    };
    expect(await lead(registers, 'billing', work, { leaseMs: LONG_MS })).toBe(2);
  });

  test('a winner waits for the lease of a term of elect', async () => {
    const term = await elect(registers, 'billing', 'web-1');
    const candidate = campaign(registers, 'billing', LONG_MS);
    expect((await nextTerm(registers, 'billing', term)).epoch).toBe(2);
    await registers.passTime(LONG_MS / 2);
    await sleep(700);
    expect(candidate.epochs()).toEqual([]);
    await registers.passTime(LONG_MS * 0.6);
    await expect.poll(candidate.epochs).toEqual([2]);
  });

  test('fake timers drive it', async () => {
    vi.useFakeTimers();
    try {
      const leader = campaign(registers, 'billing');
      await vi.waitFor(() => expect(leader.epochs()).toEqual([1]), 60_000);
      await registers.loseMajority();
      await vi.advanceTimersByTimeAsync(15_000);
      expect(leader.terms[0]?.signal.aborted).toBe(true);
      await registers.restoreMajority();
      await vi.waitFor(() => expect(leader.epochs()).toEqual([1, 2]), 60_000);
      await leader.stop();
    } finally {
      vi.useRealTimers();
    }
  });
});

test('elect deposes a leader', async () => {
  const [term] = (await startLeader()).terms as [OwnTerm];
  await Promise.all([once(term.signal, 'abort'), elect(registers, 'billing', 'web-1', term)]);
  expect(term.signal.reason.message).toBe('Term 1 of billing is over: the next epoch has begun.');
});

test('work may retire the epochs before its own', async () => {
  const work = ({ epoch }: OwnTerm) => registers.retire('billing', { before: `epoch-${epoch}` });
  for (let terms = 0; terms < 3; terms += 1) await lead(registers, 'billing', work, { leaseMs: LONG_MS });
  expect(await names()).toEqual(['3', '3.began', '3.ended']);
});

test.each([
  ['the office is retired', () => registers.retire('billing'), RetiredError],
  ['the registers are disposed of', () => registers[Symbol.asyncDispose](), RefusedError],
])('when %s, the work ends and all candidates throw', async (_, act, kind) => {
  const [leader, follower] = [await startLeader(), campaign(registers, 'billing')];
  await sleep(100);
  await act();
  expect([await leader.ended, await follower.ended]).toEqual([expect.any(kind), expect.any(kind)]);
  expect(leader.terms[0]?.signal.aborted).toBe(true);
});

test('a winner that still waits throws too when the election is retired', async () => {
  const term = await elect(registers, 'billing', 'web-1');
  const onEnd = vi.fn();
  void campaign(registers, 'billing', LONG_MS).ended.then(onEnd);
  await nextTerm(registers, 'billing', term);
  await registers.retire('billing');
  await expect.poll(() => onEnd.mock.calls, { timeout: LONG_MS / 2 }).toEqual([[expect.any(RetiredError)]]);
});

test('typed registers, a cache and a codec make no difference', async () => {
  const codec = {
    encode: (value: unknown) => Buffer.from(`!${JSON.stringify(value)}`),
    decode: (bytes: Uint8Array) => JSON.parse(Buffer.from(bytes).toString().slice(1)),
  };
  await using coded = createMemoryRegisters({ codec, cacheBytesMax: 100_000 });
  const typed = coded.typed('orders', z.number());
  await lead(typed, 'billing', () => undefined);
  const { leader } = await lead(typed, 'billing', (term) => term);
  expect(await currentTerm(coded, 'billing')).toEqual({ epoch: 2, leader });
});

test.each<[string, (given: unknown[]) => unknown[]]>([
  ['The argument registers', (given) => given.with(0, undefined)],
  ['The argument registers', (given) => given.with(0, { read: () => undefined })],
  ['The name of the election', (given) => given.with(1, undefined)],
  ['ill-formed', (given) => given.with(1, 'billing.*')],
  ['at most 200 characters', (given) => given.with(1, 'b'.repeat(201))],
  ['The work is a promise', (given) => given.with(2, Promise.resolve())],
  ['The argument options', (given) => given.with(3, 5_000)],
  ['The argument options', (given) => given.with(3, new AbortController().signal)],
  ['The option signal', (given) => given.with(3, { signal: new AbortController() })],
  ...[99, 60_001, 1_000.5, Number.NaN, '5000', null].map((leaseMs): [string, (given: unknown[]) => unknown[]] => [
    'The option leaseMs',
    (given) => given.with(3, { leaseMs }),
  ]),
])('bad input is refused with "%s", and writes nothing', async (words, change) => {
  const given = change([registers, 'billing', () => undefined, {}]) as Parameters<typeof lead>;
  const error = await lead(...given).catch((thrown: unknown) => thrown);
  expect(error).toBeInstanceOf(BadInputError);
  expect(String(error)).toContain(words);
  expect(await names()).toEqual([]);
});
