import { describe, expect, onTestFinished, test, vi } from 'vitest';
import * as recipes from '../../../../src/recipes/index.ts';
import { catchWarnings } from '../../../support/warnings.ts';
import { RECORDINGS, startSite, unpacked } from './recordings.ts';
import {
  ask,
  askWithSession,
  type EndpointOptions,
  endpointOf,
  FORM,
  HOOKED,
  keysAt,
  lineOf,
  SERVICES,
} from './services.ts';

const summaryOf = async (answer: Promise<Response>) => {
  const response = await answer;
  return response.ok ? await response.text() : response.status;
};

describe.each(RECORDINGS)('with the keys that release $version has stored', ({ pathOf, expected, isBefore }) => {
  /** Opens the store ten minutes after its recording, by the clock of this process: later, keys with `keep` expire. */
  async function open() {
    const { now } = Date;
    const shiftMs = expected.atMs + 600_000 - now();
    Date.now = () => now() + shiftMs;
    onTestFinished(() => void Object.assign(Date, { now }));
    const { registers, serve } = await startSite();
    await serve(await unpacked(pathOf('middleware.tar.gz')));
    const release = { recipes, registers };
    const handler = vi.fn((_: Request, { attempt }: recipes.IdempotentRun) => new Response(`attempt ${attempt}`));
    return { release, handler, endpoint: (options: EndpointOptions) => endpointOf(release, options, handler) };
  }

  test.skipIf(isBefore('0.4.0'))('each framework replays, and refuses another request', async () => {
    const { release } = await open();
    for (const service of SERVICES) {
      const replay = await ask(release, service, { visitor: 2 });
      const other = await ask(release, service, { visitor: 3, amount: 9_000 });
      expect(lineOf(replay), service.scope).toBe(expected.responses[service.scope]);
      expect([replay.headers['idempotent-replayed'], replay.runs], service.scope).toEqual(['true', 0]);
      expect([other.status, other.runs], service.scope).toEqual([422, 0]);
    }
  });

  test.skipIf(isBefore('0.4.0'))("Fastify's hooks change a body once, and no session is replayed", async () => {
    const { release } = await open();
    const { body, headers, runs } = await ask(release, HOOKED, { visitor: 2 });
    // A response without a form was stored after the hooks.
    const envelope = isBefore('0.5.0') ? 'visitor-1' : 'visitor-2';
    expect([body, headers['x-id'], runs]).toEqual([`${envelope}: {"receipt":"paid 20"}`, 'visitor-2', 0]);
    const fresh = (await ask(release, HOOKED, { visitor: 2, amount: 9_000 })).headers['set-cookie'] ?? [];
    expect(fresh).toHaveLength(2);
    expect(headers['set-cookie']).toEqual(['cart=paid; SameSite=Lax', ...fresh]);

    const [own = ''] = (await askWithSession(release, { 'Idempotency-Key': 'login' })).getSetCookie();
    const replay = await askWithSession(release, { Cookie: own.replace(/;.*/, '') });
    expect([replay.get('Idempotent-Replayed'), replay.getSetCookie()]).toEqual(['true', []]);
  });

  test('a handler of the Fetch API replays each kind of key, without the headers of a connection', async () => {
    const { endpoint, handler } = await open();
    for (const [options, key] of keysAt(expected.atMs)) {
      const pay = endpoint(options);
      const answers = [await summaryOf(pay(key)), await summaryOf(pay(key, 'other'))];
      // A list of different keys is refused, unless it was stored as one key.
      const isRefused = key === '"c", "d"' && !isBefore('0.5.0');
      expect(answers, options.scope).toEqual(isRefused ? [400, 400] : [`paid for ${key}`, 422]);
    }
    expect(await summaryOf(endpoint({ scope: 'fetch.plain' })(...FORM))).toBe('paid for form');
    const { headers } = await endpoint({ scope: 'fetch.transport' })();
    expect([...headers.keys()]).toEqual(['content-type', 'idempotent-replayed', 'x-own']);
    expect(handler).not.toHaveBeenCalled();
  });

  test('a claim holds for its lease, and a key that is released or whose lease is over runs once more', async () => {
    const { endpoint, handler } = await open();
    expect(await summaryOf(endpoint({ scope: 'fetch.claimed' })('running'))).toBe(409);
    const [claimed, released] = [
      endpoint({ scope: 'fetch.claimed', waitMs: 60_000 }),
      endpoint({ scope: 'fetch.released' }),
    ];
    for (const send of [() => claimed('crashed'), () => released('same')])
      expect([await summaryOf(send()), await summaryOf(send())]).toEqual(['attempt 2', 'attempt 2']);
    expect(await summaryOf(released('other', 'another body'))).toBe('attempt 2');
    expect(handler).toHaveBeenCalledTimes(3);
  });

  test('a service that changes its keep is warned, or finds the keys by the option earlier', async () => {
    const warnings = catchWarnings();
    const { endpoint, handler } = await open();
    for (const earlier of [{ scope: 'fetch.plain' }, { scope: 'fetch.week', keep: '7d' }]) {
      const moved = endpoint({ scope: `${earlier.scope}-2`, keep: '1d', earlier });
      expect(await summaryOf(moved())).toBe('paid for cart 17');
    }
    // 0.4 refused to add a keep to a scope.
    if (isBefore('0.3.0') || !isBefore('0.5.0'))
      expect(await summaryOf(endpoint({ scope: 'fetch.added', keep: '24h' })('with keep'))).toBe('paid for with keep');
    expect(await summaryOf(endpoint({ scope: 'fetch.added' })('before keep'))).toBe('paid for before keep');
    expect(handler).not.toHaveBeenCalled();
    // A process gives each warning once, and each release has this scope.
    const keep = `${RECORDINGS.findIndex((one) => one.expected === expected) + 2}h`;
    expect(await summaryOf(endpoint({ scope: 'fetch.hour', keep })('new'))).toBe('attempt 1');
    expect(warnings('fetch.hour')).toEqual([expect.stringMatching(/is in use with.*the option earlier/)]);
  });
});
