import type { NatsConnection } from 'nats';
import { beforeAll, beforeEach, describe, expect, test, vi } from 'vitest';
import { subjectsOf } from '../../src/common/contract/subjects.ts';
import { BadInputError, createRegisters, type RegisterClient, RetiredError } from '../../src/index.ts';
import { type IdempotencySettings, idempotentEndpoint, runIdempotent } from '../../src/recipes/index.ts';
import { startTestCluster } from '../../src/testing/index.ts';
import { connectTo } from '../support/connect.ts';
import { undoAfterFile } from '../support/undo.ts';

const DAY_MS = 86_400_000;

let nats: NatsConnection;
let registers: RegisterClient;
let scope: string;
const handler = vi.fn(() => 'paid');
const newClient = () => createRegisters(nats, { timeoutMs: 30_000 });
beforeAll(async () => {
  const cluster = await startTestCluster({ members: 1 });
  undoAfterFile.add(() => cluster.stop());
  nats = await connectTo(cluster.url, {}, undoAfterFile);
  registers = newClient();
});
beforeEach(() => {
  scope = `pay-${crypto.randomUUID()}`;
  handler.mockClear();
});

/** Calls a new instance of the service, which knows nothing of the scope yet. */
const call = (settings: Partial<IdempotencySettings>, key = 'cart 17', client = newClient()) =>
  runIdempotent(client, { scope, caller: 'ann', key, payload: 1, waitMs: 30_000, ...settings }, handler);
const uuidAt = (timeMs: number) =>
  timeMs
    .toString(16)
    .padStart(12, '0')
    .replace(/(.{8})(.{4})/, '$1-$2-7abc-9def-0123456789ab');

describe('the rule of a keep', () => {
  test('covers no other register of the scope, also none that is written later', async () => {
    const old = uuidAt(Date.now() - 30 * DAY_MS);
    const [before, later] = [[`${scope}.${old}`, `${scope}.idempotency.${old}`], [`${scope}.2020-01-01.total`]];
    for (const name of before) await registers.write(name, 'mine');
    await call({ keep: '7d' });
    for (const name of later) await registers.write(name, 'mine');
    for (const name of [...before, ...later]) expect(await registers.read(name)).toBe('mine');
    await expect(call({ keep: '7d' }, old)).rejects.toThrow(RetiredError);
  });

  test('is not set on an earlier scope either', async () => {
    await registers.write(`${scope}.2020-01-01`, 'mine');
    await call({ scope: `${scope}.v2`, earlier: { scope, keep: '7d' } });
    expect(await call({ keep: '7d' })).toMatchObject({ isReplay: true });
    expect(await registers.read(`${scope}.2020-01-01`)).toBe('mine');
  });
});

describe('a scope keeps its names', () => {
  /** Sets the mark as a plain client does. The library refuses it once the scope has keys. */
  async function markUnchecked(keep: string) {
    const reply = await nats.request(subjectsOf().retireOf(scope), JSON.stringify({ keep }), { timeout: 30_000 });
    expect(reply.json()).toMatchObject({ outcome: 'retired' });
  }

  test('if it has a mark', async () => {
    await registers.retire(scope, { keep: '7d' });
    const key = uuidAt(Date.now());
    const { id } = await call({ keep: '7d' }, key);
    expect(await registers.read(`${scope}.${key}.${id.slice(0, 32)}.2`)).toEqual({ result: 'paid' });
  });

  test('if it gets a mark later', async () => {
    await call({ keep: '7d' });
    await markUnchecked('30d');
    expect(await call({ keep: '168h' })).toMatchObject({ isReplay: true });
  });

  test.each([0, 1, 2, 3, 4, 5])('if it gets a mark %i reads after the first request has begun', async (reads) => {
    const first = call({ keep: '7d' });
    for (let count = 0; count < reads; count += 1) await registers.read('other');
    await markUnchecked('7d');
    await Promise.all([first, call({ keep: '7d' })]);
    expect(await call({ keep: '7d' })).toMatchObject({ isReplay: true });
    expect(handler).toHaveBeenCalledTimes(1);
  });
});

describe('instances that meet a new scope at once', () => {
  test('run a key once', async () => {
    await Promise.all(Array.from({ length: 10 }, () => call({ keep: '7d' })));
    expect(handler).toHaveBeenCalledTimes(1);
  });

  test('agree on one keep', async () => {
    const outcomes = await Promise.allSettled(['1d', '7d'].map((keep) => call({ keep })));
    expect(outcomes.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected']);
    expect(handler).toHaveBeenCalledTimes(1);
  });

  test.each([1, 2])('finish the work of one that died at its rule %i', async (fatal) => {
    const dying = newClient();
    const retire = registers.retire.bind(registers);
    let rules = 0;
    vi.spyOn(dying, 'retire').mockImplementation((...rule) =>
      ++rules === fatal ? Promise.reject(new Error('killed')) : retire(...rule),
    );
    await expect(call({ keep: '7d' }, 'k', dying)).rejects.toThrow('killed');
    expect(await call({ keep: '7d' })).toMatchObject({ isReplay: false });
    await expect(call({ keep: '7d' }, uuidAt(Date.now() - 8 * DAY_MS))).rejects.toThrow(RetiredError);
  });
});

describe.each([
  [undefined, '7d', ''],
  ['1d', '7d', ', keep: "1d"'],
  ['1d', undefined, ', keep: "1d"'],
])('a deployment that changes keep from %s to %s', (before, keep, advice) => {
  test('is refused before a handler runs, and the old instances go on', async () => {
    await call({ keep: before }, 'first');
    const error = await call({ keep }).catch((error: unknown) => error);
    expect(error).toBeInstanceOf(BadInputError);
    expect(String(error)).toContain(`set the option earlier to { scope: "${scope}"${advice} }`);
    expect(await call({ keep: before })).toMatchObject({ isReplay: false });
    expect(handler).toHaveBeenCalledTimes(2);
  });

  test.each([before, keep])('runs each key once in a new scope, with keep %s in earlier', async (named) => {
    const moved = { scope: `${scope}.v2`, keep, earlier: { scope, keep: named } };
    await call({ keep: before }, 'a');
    await call(moved, 'b');
    for (const key of ['a', 'b']) for (const settings of [moved, { keep: before }]) await call(settings, key);
    expect(handler).toHaveBeenCalledTimes(2);
    const pay = idempotentEndpoint(registers, { ...moved, callerOf: () => 'ann' }, () => new Response());
    const several = new Request('http://shop/', { method: 'POST', headers: { 'Idempotency-Key': '"c", "d"' } });
    expect((await pay(several)).status).toBe(400);
  });
});

test('a keep is refused for one key without it, among many other registers', async () => {
  await call({});
  const tokens = ['0', '01B', '02'].flatMap((start) => Array.from({ length: 120 }, (_, at) => `${start}-${at}`));
  await registers.writeMany(tokens.map((token) => ({ name: `${scope}.${token}.1`, value: 1 })));
  await expect(call({ keep: '7d' })).rejects.toThrow(BadInputError);
});

test('a scope without keep goes on if somebody retires the name of the record', async () => {
  await call({});
  await registers.retire(`${scope}.idempotency`);
  expect(await call({})).toMatchObject({ isReplay: true });
});
