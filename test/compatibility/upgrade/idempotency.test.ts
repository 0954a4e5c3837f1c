import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { connect, type NatsConnection } from 'nats';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import * as library from '../../../src/index.ts';
import * as recipes from '../../../src/recipes/index.ts';
import { startTestCluster, type TestCluster } from '../../../src/testing/index.ts';
import { catchWarnings } from '../../support/warnings.ts';
import { LAST_VERSION } from '../releases/last-release.ts';
import { builtRelease } from './releases.ts';

type Release = typeof library & typeof recipes;
type Options = Partial<recipes.IdempotentEndpointOptions>;

describe('idempotency keys beside the last release', () => {
  const releases = { now: { ...library, ...recipes } } as Record<'old' | 'now', Release>;
  let cluster: TestCluster;
  let nats: NatsConnection;
  beforeAll(async () => {
    const folder = await builtRelease(LAST_VERSION);
    const load = (path: string) => import(pathToFileURL(join(folder, 'dist', path)).href);
    releases.old = { ...(await load('index.js')), ...(await load('recipes/index.js')) };
    cluster = await startTestCluster({ members: 1 });
    nats = await connect({ servers: cluster.url });
  });
  afterAll(async () => {
    await nats?.close();
    await cluster?.stop();
  });

  /** Returns a scope, a handler, and a function that starts a copy of the service, with a client of its own. */
  function service(respond: (request: Request) => Response | Promise<Response> = () => new Response('paid')) {
    const scope = `pay-${crypto.randomUUID()}`;
    const handler = vi.fn(respond);
    const copy = (which: 'old' | 'now', options: Options = {}) => {
      const { createRegisters, idempotentEndpoint } = releases[which];
      const registers = createRegisters(nats, { timeoutMs: 60_000 });
      const pay = idempotentEndpoint(registers, { scope, callerOf: () => 'ann', waitMs: 0, ...options }, handler);
      return (key = 'cart 17', body = '{"amount": 20}', headers = {}) =>
        pay(
          new Request('http://shop/pay?a', { method: 'POST', body, headers: { 'Idempotency-Key': key, ...headers } }),
        );
    };
    return { scope, handler, copy };
  }

  /** The same in a scope with a time mark, whose keys have the same names in both releases. */
  async function markedService(keep: string | undefined) {
    const made = service();
    if (keep !== undefined) await cluster.registers.retire(made.scope, { keep });
    return made;
  }

  const summaryOf = async (answer: Promise<Response>) => {
    const response = await answer;
    return response.ok ? await response.text() : response.status;
  };
  const uuidAt = (timeMs: number) =>
    timeMs
      .toString(16)
      .padStart(12, '0')
      .replace(/(.{8})(.{4})/, '$1-$2-7abc-9def-0123456789ab');
  const BOTH_WAYS = [
    ['old', 'now'],
    ['now', 'old'],
  ] as const;

  describe.each(BOTH_WAYS)('stored by the %s release and met by the %s one', (first, second) => {
    test.each([
      [undefined, 'cart 17'],
      ['7d', 'cart 17'],
      ['1h', 'cart 17'],
      ['7d', uuidAt(Date.now())],
      ['15000d', '01J2HW4YRY0000000000000ABC'],
    ])('are replayed, with keep %s and the key %s', async (keep, key) => {
      const { handler, copy } = await markedService(keep);
      await copy(first, { keep })(key);
      expect(await summaryOf(copy(second, { keep })(key))).toBe('paid');
      expect(await summaryOf(copy(second, { keep })(key, 'other'))).toBe(422);
      expect(handler).toHaveBeenCalledTimes(1);
    });

    test('are replayed for a form with the same boundary', async () => {
      const { copy } = service();
      const form = ['k', '--b\r\n\r\nscan\r\n--b--', { 'Content-Type': 'multipart/form-data; boundary=b' }] as const;
      await copy(first)(...form);
      expect((await copy(second)(...form)).headers.get('Idempotent-Replayed')).toBe('true');
    });

    test('are taken over after leaseMs if their runner has stopped', async () => {
      const { handler, copy } = service();
      handler.mockRejectedValueOnce(new Error('The bank is down.'));
      await expect(copy(first, { leaseMs: 50 })()).rejects.toThrow('The bank is down.');
      expect(await summaryOf(copy(second, { waitMs: 20_000 })())).toBe('paid');
    });

    test('are replayed by withIdempotencyKey, also after a call that threw', async () => {
      const key = crypto.randomUUID();
      const call = (which: 'old' | 'now', handler: () => Promise<string>) =>
        releases[which].withIdempotencyKey(releases[which].createRegisters(nats, { timeoutMs: 60_000 }), key, handler);
      await expect(call(second, () => Promise.reject(new Error('declined')))).rejects.toThrow('declined');
      expect(await call(first, async () => 'paid')).toBe('paid');
      expect(await call(second, async () => 'again')).toBe('paid');
    });

    test('run again once they are released', async () => {
      const { handler, copy } = service();
      handler.mockRejectedValueOnce(new Error('The bank is down.'));
      await expect(copy(first, { releaseOnError: true })()).rejects.toThrow('The bank is down.');
      for (const which of [second, first]) expect(await summaryOf(copy(which)())).toBe('paid');
      expect(handler).toHaveBeenCalledTimes(2);
    });

    test.each([
      ['their time is far ahead', '1d', uuidAt(Date.UTC(2090, 0))],
      ['a strict mark skips them', '15000d', '0123456789abcdef0123456789'],
    ])('do not run again if %s', async (_, keep, key) => {
      const { handler, copy } = await markedService(keep);
      await copy(first, { keep })(key);
      expect(await summaryOf(copy(second, { keep })(key))).toBe('paid');
      expect(handler).toHaveBeenCalledTimes(1);
    });
  });

  test.each([undefined, 600_000])(
    'the old release does not take over a lease that is renewed (%s)',
    async (leaseMsMax) => {
      const { scope, handler, copy } = service(async () => {
        for await (const { name } of cluster.registers.list(`${scope}.*.1`))
          await cluster.registers.waitFor(`${name}.6`);
        return new Response(`${await summaryOf(copy('old')())}`);
      });
      expect(await summaryOf(copy('now', { leaseMs: 30, leaseMsMax })())).toBe('409');
      expect(handler).toHaveBeenCalledTimes(1);
    },
  );

  test('the old release never answers a released request with the response to another', async () => {
    const { handler, copy } = service();
    handler.mockRejectedValueOnce(new Error('negative'));
    await expect(copy('old', { releaseOnError: true })('k', '-1')).rejects.toThrow('negative');
    expect(await summaryOf(copy('now')('k', '1'))).toBe('paid');
    expect(await summaryOf(copy('old')('k', '-1'))).toBe(422);
    expect(handler).toHaveBeenCalledTimes(2);
  });

  const CHANGES = [
    [undefined, '7d'],
    ['1d', '7d'],
    ['7d', '1d'],
    ['1h', '5m'],
    ['1d', undefined],
  ] as const;

  describe.each(['old', 'now'] as const)('of a scope that the %s release uses', (which) => {
    test.each(CHANGES)('with keep %s go on beside a route with keep %s, which warns', async (before, after) => {
      const warnings = catchWarnings();
      const { scope, handler, copy } = await markedService(before ?? after);
      await copy(which, { keep: before })('a');
      for (const release of ['now', 'old', 'now'] as const) {
        expect(await summaryOf(copy(release, { keep: after })('b'))).toBe('paid');
        expect(await summaryOf(copy(release, { keep: before })('a'))).toBe('paid');
      }
      expect(handler).toHaveBeenCalledTimes(2);
      expect(warnings(scope)[0]).toMatch(/is in use with.*the option earlier/);
    });

    test.each(CHANGES)('with keep %s run once beside a new scope with keep %s', async (before, after) => {
      const { scope, handler, copy } = service();
      const left = copy(which, { keep: before });
      const moved = { scope: `${scope}.v2`, keep: after };
      const between = copy('now', { ...moved, earlier: { scope, keep: before } });
      for (const [one, two] of [
        ['a', 'b'],
        [uuidAt(Date.now()), uuidAt(Date.now() + 1)],
      ]) {
        handler.mockClear();
        await left(one);
        expect(await summaryOf(between(one))).toBe('paid');
        await between(two);
        expect(await summaryOf(left(two))).toBe('paid');
        expect(await summaryOf(copy('now', moved)(two))).toBe('paid');
        expect(handler).toHaveBeenCalledTimes(2);
      }
      handler.mockClear();
      await Promise.all(Array.from({ length: 20 }, (_, n) => (n % 3 === 0 ? left : between)(`race ${n % 5}`)));
      expect(handler).toHaveBeenCalledTimes(5);
    });
  });

  test.each(CHANGES)('do not run again after a change from keep %s to keep %s', async (before, after) => {
    const { handler, copy } = await markedService(before ?? after);
    const keys = ['a', uuidAt(Date.now())];
    for (const keep of [before, after, before]) {
      for (const key of keys) expect(await summaryOf(copy('now', { keep })(key))).toBe('paid');
    }
    expect(handler).toHaveBeenCalledTimes(2);
  });

  test.each(CHANGES.slice(1))('run once while copies with keep %s and keep %s run', async (before, after) => {
    const { handler, copy } = await markedService(before);
    const [left, changed] = [copy('now', { keep: before }), copy('now', { keep: after })];
    await left('first');
    await changed('second');
    expect(await summaryOf(left('second'))).toBe('paid');
    await Promise.all(Array.from({ length: 20 }, (_, n) => (n % 3 === 0 ? left : changed)(`race ${n % 5}`)));
    expect(handler).toHaveBeenCalledTimes(7);
  });

  test('a scope whose keys with keep have all expired runs new ones, and replays those without keep', async () => {
    const { scope, handler, copy } = service();
    await copy('old')('permanent');
    await cluster.registers.retire(scope, { keep: '1h' });
    for (const key of ['new', 'new']) expect(await summaryOf(copy('now', { keep: '1h' })(key))).toBe('paid');
    expect(await summaryOf(copy('now')('permanent'))).toBe('paid');
    expect(handler).toHaveBeenCalledTimes(2);
  });
});
