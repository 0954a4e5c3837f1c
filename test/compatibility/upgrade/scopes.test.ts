import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { NatsConnection } from 'nats';
import { beforeAll, describe, expect, test, vi } from 'vitest';
import * as library from '../../../src/index.ts';
import * as recipes from '../../../src/recipes/index.ts';
import { startTestCluster, type TestCluster } from '../../../src/testing/index.ts';
import { connectTo } from '../../support/connect.ts';
import { undoAfterFile } from '../../support/undo.ts';
import { catchWarnings } from '../../support/warnings.ts';
import { builtRelease } from './releases.ts';

type Release = typeof library & typeof recipes;

describe('scopes with keep beside 0.10.0, which knows only the flat layout', () => {
  const releases = { now: { ...library, ...recipes } } as Record<'old' | 'now', Release>;
  let cluster: TestCluster;
  let nats: NatsConnection;
  beforeAll(async () => {
    const folder = await builtRelease('0.10.0');
    const load = (path: string) => import(pathToFileURL(join(folder, 'dist', path)).href);
    releases.old = { ...(await load('index.js')), ...(await load('recipes/index.js')) };
    cluster = await startTestCluster({ members: 1 });
    undoAfterFile.add(() => cluster.stop());
    nats = await connectTo(cluster.url, {}, undoAfterFile);
  });

  /** Returns a scope, a handler, and a function that sends a request to a new instance and returns the status. */
  function service() {
    const scope = `pay-${crypto.randomUUID()}`;
    const handler = vi.fn(() => new Response('paid'));
    const send = async (which: 'old' | 'now', settings: Partial<recipes.IdempotencySettings>, key = 'cart 17') => {
      const { createRegisters, idempotentEndpoint } = releases[which];
      const registers = createRegisters(nats, { timeoutMs: 60_000 });
      const pay = idempotentEndpoint(registers, { scope, callerOf: () => 'ann', ...settings }, handler);
      return (await pay(new Request('http://shop/pay', { method: 'POST', headers: { 'Idempotency-Key': key } })))
        .status;
    };
    return { scope, handler, send };
  }
  const WEEK = { keep: '7d' };

  test('0.10.0 runs nothing and erases nothing in a scope that this release has used first', async () => {
    const { scope, handler, send } = service();
    await cluster.registers.write(`${scope}.2020-01-01`, 'mine');
    await send('now', WEEK);
    for (const key of ['cart 17', 'new']) expect(await send('old', WEEK, key)).toBe(410);
    expect(await send('old', { scope: `${scope}.v2`, earlier: { scope, ...WEEK } })).toBe(410);
    expect(handler).toHaveBeenCalledTimes(1);
    expect(await cluster.registers.read(`${scope}.2020-01-01`)).toBe('mine');
  });

  test.each(['old', 'now'] as const)('both serve a scope that an operator has marked, first the %s', async (first) => {
    const { scope, handler, send } = service();
    await cluster.registers.retire(scope, WEEK);
    for (const which of [first, 'old', 'now'] as const) expect(await send(which, WEEK)).toBe(200);
    expect(handler).toHaveBeenCalledTimes(1);
  });

  test('a keep is refused in a scope that 0.10.0 serves without one', async () => {
    const { handler, send } = service();
    await send('old', {}, 'first');
    await expect(send('now', WEEK)).rejects.toThrow('the option earlier');
    expect(await send('old', {})).toBe(200);
    expect(handler).toHaveBeenCalledTimes(2);
  });

  test('a scope that 0.10.0 has mixed goes on serving both kinds of keys', async () => {
    catchWarnings();
    const { handler, send } = service();
    await send('old', {}, 'a');
    await send('old', WEEK, 'b');
    const statuses = [await send('now', {}, 'a'), await send('now', WEEK, 'b'), await send('now', WEEK, 'c')];
    expect(statuses).toEqual([200, 200, 200]);
    expect(handler).toHaveBeenCalledTimes(3);
  });

  test('a scope that 0.10.0 has recorded but not marked is refused until it is', async () => {
    const { scope, handler, send } = service();
    await cluster.registers.write(`${scope}.idempotency.keep`, new TextEncoder().encode('7d'));
    await expect(send('now', WEEK)).rejects.toThrow('the option earlier');
    await expect(cluster.registers.read(`${scope}.2020-01-01`)).resolves.toBeUndefined();
    for (const which of ['old', 'now'] as const) expect(await send(which, WEEK)).toBe(200);
    expect(handler).toHaveBeenCalledTimes(1);
  });
});
