import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { LAST_VERSION } from '../../compatibility/releases/last-release.ts';
import { builtRelease } from '../../compatibility/upgrade/releases.ts';
import { Bank } from './bank.ts';
import { serve } from './client.ts';
import type { Release } from './kits/kit.ts';
import { type Releases, startReleases } from './releases.ts';
import { KITS, plainScenario, type Scenario } from './scenario.ts';
import { violationIn } from './trial.ts';

// Services that a release once got wrong, and services whose copies run the last release and this one.

let releases: Releases;
beforeAll(async () => {
  releases = await startReleases();
});
afterAll(() => releases?.stop());

const oldRelease = async () => await releases.builtIn(await builtRelease(LAST_VERSION));
const newOptions = () => ({ scope: `pay-${crypto.randomUUID()}`, callerOf: () => 'firm', waitMs: 0 });

const deadline = (status: number) => ({ story: 'times out', before: [`timeout: a timer with ${status}`] }) as const;
const late = { story: 'times out', body: 'none', releases: 'on 5xx' } as const;

test.each<[Scenario['framework'], Partial<Scenario>]>([
  ['Fastify', { before: ['session'] }],
  ['Express 5', { ...late, mount: 'app', releases: 'never', before: ['timeout: connect-timeout'] }],
  ['Fastify', { ...late, before: ['timeout: handlerTimeout'] }],
  ['Hono', { ...late, before: ['timeout: timeout()'] }],
  ['Express 5', { mount: 'twice', body: 'none' }],
  ['Fastify', { mount: 'twice' }],
  ['Hono', { mount: 'twice' }],
  ['Fastify', { story: 'leaves', ending: 'only a status' }],
  ['node:http', { before: ['shutdown'] }],
  ['Express 5', { ending: 'status and throw' }],
  ['Express 5', { ending: 'a missing view', releases: 'on errors' }],
  ['Hono', { ending: 'no return' }],
  ['Express 4', { before: ['parser: JSON, and the rest by hand'], body: 'xml' }],
  ['Fastify', { before: ['validator'] }],
  ['Hono', { story: 'finds no route', mount: 'app' }],
  ['Express 5', { ending: 'tRPC', story: 'leaves' }],
  ['node:http', { ending: 'tRPC', story: 'leaves', isHttp2: true }],
  ['Express 5', { ending: 'Yoga', story: 'leaves' }],
  ['node:http', { ending: 'Yoga', story: 'times out', before: ['timeout: a timer'] }],
  ['Express 4', { ending: 'sendFile', story: 'leaves' }],
  ['Express 5', { ending: 'a 502 from a pool' }],
  ['Express 5', { ending: 'from a pool', story: 'times out', before: ['timeout: a timer'] }],
  ['Fastify', { ending: 'a 502 through a function of a hook' }],
  ['Fastify', { ending: 'a commit that fails', before: ['commit'], releases: 'on errors' }],
  ['Fastify', { before: ['location'] }],
  ['Fastify', { before: ['state by reply'] }],
  ['Express 5', { before: ['logger'] }],
  ['Fastify', { ending: 'in a queue' }],
  ['Fastify', { story: 'leaves', ending: 'a job with a stream', stopsOn: 'close' }],
  ['Fastify', { ending: 'a 502 in a queue', story: 'times out', before: ['timeout: a timer'] }],
  ['Express 5', { ending: 'pipeline in a queue' }],
  ['node:http', { ending: 'a 502 in a queue', story: 'times out', before: ['timeout: a timer'] }],
  ['Express 4', { ending: 'pipeline from a pool', story: 'leaves', before: ['session: express-session'] }],
  ['Fastify', { mount: 'two scopes', reuse: 'in turn' }],
  ['Fastify', { reuse: 'pipelined' }],
  ['Fastify', { mount: 'two scopes', ending: 'a 503', story: 'times out', before: ['timeout: a timer'] }],
  ['Express 5', { mount: 'two scopes', ending: '502, and more work', releases: 'on 5xx' }],
  ['Fastify', { ending: 'an invalid header' }],
  ['Fastify', { ending: 'an invalid body' }],
  ['Express 5', { ending: 'an invalid body' }],
  ['Express 5', { ...deadline(202), ending: 'an empty 204', after: ['access log'] }],
  ['Express 4', { ...deadline(202), ending: 'an empty 201', after: ['access log'] }],
  ['Express 5', { ...deadline(429), stopsOn: 'close' }],
  ['node:http', { ...deadline(200), stopsOn: 'finished' }],
  ['Fastify', { ...deadline(202), stopsOn: 'close' }],
  ['Fastify', { ...deadline(202), leavesFirst: true, stopsOn: 'close' }],
  ['Express 5', { story: 'times out', before: ['timeout: a timer'], ending: 'a job', stopsOn: 'close' }],
  ['Fastify', { story: 'leaves', ending: 'a stream in a queue', stopsOn: 'close' }],
  [
    'Fastify',
    {
      story: 'times out',
      mount: 'two scopes',
      before: ['serialization'],
      after: ['timeout: a timer with 200'],
      ending: 'an object',
    },
  ],
  ['Express 5', { ending: 'an ArrayBuffer', before: ['compression'] }],
  ['node:http', { ending: 'arrays of bytes', after: ['compression'] }],
])('%s with %j keeps the properties', async (framework, features) => {
  expect(await violationIn(plainScenario(framework, features), releases.present)).toBeUndefined();
});

test.each<[Scenario['framework'], Partial<Scenario>]>([
  ['Express 4', { ending: 'a 200 from a driver', mutex: 'close' }],
  ['Express 5', { ending: 'from a pool', mutex: 'finish' }],
  ['node:http', { ending: 'a 200 from a driver', mutex: 'finished' }],
  ['node:http', { ending: 'from a pool, until finished', story: 'leaves' }],
  ['Fastify', { ending: 'a 402 from a driver, until finished', mutex: 'close' }],
  [
    'Fastify',
    {
      ending: 'a 402 from a driver, until finished',
      mount: 'two scopes',
      before: ['timeout: a timer'],
      story: 'times out',
    },
  ],
  ['Hono', { mutex: 'close' }],
])('%s with %j waits for no lease', async (framework, features) => {
  expect(await violationIn(plainScenario(framework, features), releases.present)).toBeUndefined();
});

test('the checker finds a service whose middleware does nothing', async () => {
  const { recipes, registers } = releases.present;
  const idle = {
    ...recipes,
    expressIdempotency: () => (_request: unknown, _response: unknown, next: () => void) => next(),
  };
  expect(await violationIn(plainScenario('Express 5', {}), { recipes: idle, registers }, 300)).toMatch(
    /^(once|replay): /,
  );
});

/** Starts an old and a new copy of one service. */
async function copiesOf(scenario: Scenario, bank: Bank) {
  const options = newOptions();
  const start = async (release: Release) => {
    const copy = { scenario, stele: { ...release, options }, hasTimeout: false, path: '/pay', ...bank };
    const server = await serve(await KITS[scenario.framework].build(copy), scenario);
    onTestFinished(server.close);
    return server;
  };
  return { old: await start(await oldRelease()), now: await start(releases.present) };
}

test.each<[Scenario['framework'], string[]]>([
  ['Express 4', ['parser: all', 'cors']],
  ['Express 5', ['parser: all', 'compression']],
  ['Fastify', ['parser', 'uploads: values', 'cors']],
  ['Hono', ['parser: JSON', 'cors']],
  ['node:http', []],
])('old and new copies on %s wait for each other, and replay each other', async (framework, before) => {
  const bodies = ['json', 'form', 'upload', 'xml', 'none'] as const;
  for (const body of bodies) {
    for (const isOldFirst of [true, false]) {
      const bank = new Bank();
      const { old, now } = await copiesOf(plainScenario(framework, { before, body }), bank);
      const [runner, other] = isOldFirst ? [old, now] : [now, old];
      const answering = runner.send({ visitor: 1 });
      await bank.begun.opened;
      expect((await other.send({ visitor: 2 })).status, body).toBe(409);
      bank.openAll();
      const first = await answering;
      const headers = { 'idempotent-replayed': 'true', 'set-cookie': first.headers['set-cookie'] };
      expect(await other.send({ visitor: 2 })).toMatchObject({ ...first, headers });
      expect([(await other.send({ visitor: 3, amount: 9_000 })).status, bank.runs]).toEqual([422, 1]);
    }
  }
});

test('the last release and this one replay each other through the onSend hooks of Fastify', async () => {
  for (const isOldFirst of [true, false]) {
    const before = ['session', 'envelope', 'location'];
    const { old, now } = await copiesOf(plainScenario('Fastify', { before }), new Bank().openAll());
    await (isOldFirst ? old : now).send({ visitor: 1 });
    const { body, headers } = await (isOldFirst ? now : old).send({ visitor: 2 });
    expect([body, headers['idempotent-replayed']]).toEqual(['visitor-2: {"receipt":"paid 20"}', 'true']);
  }
});

test.each([{}, { keep: '1d' }])(
  'both releases agree on keys with parameters and on lists of keys, with %j',
  async (more) => {
    const options = { ...newOptions(), ...more };
    const handler = vi.fn((request: Request) => new Response(request.headers.get('Idempotency-Key')));
    const copyOf =
      ({ recipes, registers }: Release) =>
      async (key: string) => {
        const request = new Request('http://shop/pay', { method: 'POST', headers: { 'Idempotency-Key': key } });
        return await (await recipes.idempotentEndpoint(registers, options, handler)(request)).text();
      };
    const [old, now] = [copyOf(await oldRelease()), copyOf(releases.present)];
    for (const key of ['a', '"a";try=2', 'a, a']) expect([await old(key), await now(key)]).toEqual(['a', 'a']);
    expect([await now('"c";try=1'), await old('"c";try=1'), await old('c')]).toEqual(Array(3).fill('"c";try=1'));
    expect(handler).toHaveBeenCalledTimes(2);
  },
);
