import cookie from '@fastify/cookie';
import session from '@fastify/session';
import fastify, { type preHandlerHookHandler } from 'fastify';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import type { Version } from '../../compatibility/upgrade/commits.ts';
import { builtRelease } from '../../compatibility/upgrade/releases.ts';
import { clientOf } from '../http-client.ts';
import { Bank } from './bank.ts';
import { serve } from './client.ts';
import { earlierReleases, faultIn } from './earlier-releases.ts';
import type { Release } from './kits/kit.ts';
import { type Releases, startReleases } from './releases.ts';
import { KITS, type Scenario } from './scenario.ts';
import { scenarioOf } from './selection.ts';
import { violationIn } from './trial.ts';

// Earlier releases are the negative control of the generated services, and run beside this one during an upgrade.

let releases: Releases;
beforeAll(async () => {
  releases = await startReleases();
});
afterAll(() => releases?.stop());

const releaseOf = async (version: Version) => await releases.builtIn(await builtRelease(version));
const oldRelease = () => releaseOf('0.4.1');
const newOptions = () => ({ scope: `pay-${crypto.randomUUID()}`, callerOf: () => 'firm', waitMs: 0 });

/** Returns a scenario with nothing but these features, so that only one fault shows. */
function plain(framework: Scenario['framework'], features: Partial<Scenario>): Scenario {
  const { endings, mounts } = KITS[framework];
  const [ending = '', mount = ''] = [Object.keys(endings)[0], mounts[0]];
  const service = { before: [], after: [], usesCallbacks: false, hasErrorHandler: true, releases: 'never' } as const;
  return {
    isChunked: false,
    reuse: 'never',
    mutex: 'none',
    stopsOn: 'nothing',
    leavesFirst: false,
    ...service,
    framework,
    ending,
    mount,
    story: 'retries',
    body: 'json',
    isHttp2: false,
    ...features,
  };
}

const late = { story: 'times out', body: 'none', releases: 'on 5xx' } as const;

test.each<[Scenario['framework'], Partial<Scenario>, RegExp]>([
  ['Fastify', { before: ['session'] }, /^replay: set-cookie is /],
  [
    'Express 5',
    { ...late, mount: 'app', releases: 'never', before: ['timeout: connect-timeout'] },
    /^once: .* got 503/,
  ],
  ['Fastify', { ...late, before: ['timeout: handlerTimeout'] }, /^once: .* after 2 runs/],
  ['Hono', { ...late, before: ['timeout: timeout()'] }, /^once: a retry got/],
  ['Express 5', { mount: 'twice', body: 'none' }, /^first: the handler did not run.* 409/],
  ['Fastify', { mount: 'twice' }, /^first: the handler did not run.* 409/],
  ['Hono', { mount: 'twice' }, /^first: the handler did not run.* 409/],
  ['Fastify', { story: 'leaves', ending: 'only a status' }, /^once: a retry got 409/],
  ['node:http', { before: ['shutdown'] }, /^first: .*connection/],
  ['Express 5', { ending: 'status and throw' }, /^first: status is "500", not "402"/],
  ['Express 5', { ending: 'a missing view', releases: 'on errors' }, /^once: a retry got 500, after 1 runs/],
  ['Hono', { ending: 'no return' }, /^first: status is "200", not "500"/],
  ['Express 4', { before: ['parser: JSON, and the rest by hand'], body: 'xml' }, /^other: .* 201 paid 20/],
  ['Fastify', { before: ['validator'] }, /^once: a retry got 422/],
  ['Hono', { story: 'finds no route', mount: 'app' }, /^first: the handler did not run.* 404/],
])('%s with %j violates a property in 0.4.1, and none now', async (framework, features, violation) => {
  const scenario = plain(framework, features);
  expect(await violationIn(scenario, await oldRelease(), 200)).toMatch(violation);
  expect(await violationIn(scenario, releases.present)).toBeUndefined();
});

test.each<[Scenario['framework'], Partial<Scenario>, RegExp]>([
  ['Express 5', { ending: 'tRPC', story: 'leaves' }, /^replay: .*body is ""/],
  ['node:http', { ending: 'tRPC', story: 'leaves', isHttp2: true }, /^replay: .*body is ""/],
  ['Express 5', { ending: 'Yoga', story: 'leaves' }, /^once: a retry got 409/],
  ['node:http', { ending: 'Yoga', story: 'times out', before: ['timeout: a timer'] }, /^once: a retry got 409/],
  ['Express 4', { ending: 'sendFile', story: 'leaves' }, /^once: a retry got 409/],
  ['Express 5', { ending: 'a 502 from a pool' }, /^once: a retry got 409/],
  ['Express 5', { ending: 'from a pool', story: 'times out', before: ['timeout: a timer'] }, /^once: a retry got 409/],
  ['Fastify', { ending: 'a 502 through a function of a hook' }, /^once: a retry got 409/],
  ['Fastify', { ending: 'a commit that fails', before: ['commit'], releases: 'on errors' }, /^once: a retry got 201/],
  ['Fastify', { before: ['location'] }, /^replay: location is /],
  ['Fastify', { before: ['state by reply'] }, /^first: x-state is /],
  ['Express 5', { before: ['logger'] }, /^first: body is /],
])('%s with %j violates a property in 0.5.0, and none now', async (framework, features, violation) => {
  const scenario = plain(framework, features);
  expect(await violationIn(scenario, releases.present)).toBeUndefined();
  expect(await violationIn(scenario, await releaseOf('0.5.0'), 300)).toMatch(violation);
});

test.each<[Scenario['framework'], Partial<Scenario>, RegExp]>([
  ['Fastify', { ending: 'in a queue' }, /^ends: /],
  ['Fastify', { story: 'leaves', ending: 'a job with a stream', stopsOn: 'close' }, /^ends: /],
  ['Fastify', { ending: 'a 502 in a queue', story: 'times out', before: ['timeout: a timer'] }, /^ends: /],
  ['Express 5', { ending: 'pipeline in a queue' }, /^ends: /],
  ['node:http', { ending: 'a 502 in a queue', story: 'times out', before: ['timeout: a timer'] }, /^ends: /],
  ['Express 4', { ending: 'pipeline from a pool', story: 'leaves', before: ['session: express-session'] }, /^ends: /],
  ['Fastify', { mount: 'two scopes', reuse: 'in turn' }, /^socket: it has another emit/],
  ['Fastify', { reuse: 'pipelined' }, /^socket: it has another emit/],
  [
    'Fastify',
    { mount: 'two scopes', ending: 'a 503', story: 'times out', before: ['timeout: a timer'] },
    /^replay: status is "201"/,
  ],
  ['Express 5', { mount: 'two scopes', ending: '502, and more work', releases: 'on 5xx' }, /^once: a retry got 409/],
  ['Fastify', { ending: 'an invalid header' }, /^first: a request gets no answer/],
  ['Fastify', { ending: 'an invalid body' }, /^first: status is "201", not "400"/],
  ['Express 5', { ending: 'an invalid body' }, /^first: status is "201", not "500"/],
])('%s with %j violates a property in 0.6.0, and none now', async (framework, features, violation) => {
  const scenario = plain(framework, features);
  expect(await violationIn(scenario, releases.present)).toBeUndefined();
  // Only a replay needs the time for a result to be stored.
  const patienceMs = violation.source.startsWith('^replay') ? undefined : 300;
  expect(await violationIn(scenario, await releaseOf('0.6.0'), patienceMs)).toMatch(violation);
});

const deadline = (status: number) => ({ story: 'times out', before: [`timeout: a timer with ${status}`] }) as const;

test.each<[Scenario['framework'], Partial<Scenario>]>([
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
])('%s with %j violates a property in 0.7.0, and none in 0.6.0 or now', async (framework, features) => {
  const scenario = plain(framework, features);
  expect(await violationIn(scenario, releases.present)).toBeUndefined();
  expect(await violationIn(scenario, await releaseOf('0.6.0'))).toBeUndefined();
  expect(await violationIn(scenario, await releaseOf('0.7.0'), 300)).toBeDefined();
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
])('%s with %j waits for no lease, as in 0.7.0', async (framework, features) => {
  for (const release of [releases.present, await releaseOf('0.7.0')])
    expect(await violationIn(plain(framework, features), release)).toBeUndefined();
});

test('generated services behave as on earlier releases, apart from the listed differences', async () => {
  const earlier = await earlierReleases(releases);
  // `generated.test.ts` plays the first 200 seeds on this build.
  for (let seed = 201; seed <= 280; seed += 1) {
    const scenario = scenarioOf(seed);
    expect(
      await faultIn(scenario, releases.present, earlier),
      `seed ${seed}: ${JSON.stringify(scenario)}`,
    ).toBeUndefined();
  }
});

/** Starts an old and a new copy of one service. */
async function copiesOf(scenario: Scenario, bank: Bank, version: Version = '0.4.1') {
  const options = newOptions();
  const start = async (release: Release) => {
    const copy = { scenario, stele: { ...release, options }, hasTimeout: false, path: '/pay', ...bank };
    const server = await serve(await KITS[scenario.framework].build(copy), scenario);
    onTestFinished(server.close);
    return server;
  };
  return { old: await start(await releaseOf(version)), now: await start(releases.present) };
}

test.each<[Scenario['framework'], string[]]>([
  ['Express 4', ['parser: all', 'cors']],
  ['Express 5', ['parser: all', 'compression']],
  ['Fastify', ['parser', 'uploads: values', 'cors']],
  ['Hono', ['parser: JSON', 'cors']],
  ['node:http', []],
])('old and new copies on %s wait for each other, and replay each other', async (framework, before) => {
  const bodies = ['json', 'form', 'upload', 'xml', 'none'] as const;
  for (const [version, body] of bodies.flatMap(
    (one) =>
      [
        ['0.4.1', one],
        ['0.5.0', one],
        ['0.6.0', one],
        ['0.7.0', one],
      ] as const,
  )) {
    for (const isOldFirst of [true, false]) {
      const bank = new Bank();
      const { old, now } = await copiesOf(plain(framework, { before, body }), bank, version);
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

test('0.5.0 and this release replay each other through the onSend hooks of Fastify', async () => {
  for (const isOldFirst of [true, false]) {
    const before = ['session', 'envelope', 'location'];
    const { old, now } = await copiesOf(plain('Fastify', { before }), new Bank().openAll(), '0.5.0');
    await (isOldFirst ? old : now).send({ visitor: 1 });
    const { body, headers } = await (isOldFirst ? now : old).send({ visitor: 2 });
    expect([body, headers['idempotent-replayed']]).toEqual(['visitor-2: {"receipt":"paid 20"}', 'true']);
  }
});

test("a response that 0.4.1 stored after Fastify's hooks keeps its body, and gets fresh headers", async () => {
  const before = ['session', 'cookie', 'envelope', 'request id: onSend'];
  const { old, now } = await copiesOf(plain('Fastify', { before }), new Bank().openAll());
  const first = await old.send({ visitor: 1 });
  const { body, headers } = await now.send({ visitor: 2 });
  expect([body, headers['x-id']]).toEqual([first.body, 'visitor-2']);
  const fresh = (await now.send({ visitor: 2, amount: 9_000 })).headers['set-cookie'] ?? [];
  expect(fresh).toHaveLength(2);
  expect(headers['set-cookie']).toEqual(['cart=paid; SameSite=Lax', ...fresh]);
});

test('a session that 0.4.1 stored does not replace one that the client has, and that is not sent again', async () => {
  const options = newOptions();
  const start = async ({ recipes, registers }: Release) => {
    const app = fastify()
      .register(cookie)
      .register(session, { secret: 's'.repeat(32), cookie: { secure: false }, rolling: false });
    await app.register(recipes.fastifyIdempotency(registers, options));
    await app.post('/pay', async () => 'paid').ready();
    return await clientOf(app.routing);
  };
  const [old, now] = [await start(await oldRelease()), await start(releases.present)];
  expect((await old()).headers.getSetCookie()).toHaveLength(1);
  const [own = ''] = (await now({ key: 'login' })).headers.getSetCookie();
  const replay = await now({ headers: { Cookie: own.replace(/;.*/, '') } });
  expect([replay.isReplay, replay.headers.getSetCookie()]).toEqual([true, []]);
});

test.each<[string, preHandlerHookHandler, number]>([
  ['goes on', (_request, _reply, done) => done(), 200],
  ['responds', (_, reply) => void reply.code(403).send('no'), 403],
  ['returns its response', async (_, reply) => reply.code(403).send('no'), 403],
])('a hook after an unawaited plugin that %s runs once and knows the run, as in 0.4.1', async (_, hook, status) => {
  for (const { recipes, registers } of [await oldRelease(), releases.present]) {
    const attempts: number[] = [];
    const note = async (request: object) => void attempts.push(recipes.idempotentRunOf(request).attempt);
    const handler = vi.fn(async () => 'paid');
    const app = fastify().register(recipes.fastifyIdempotency(registers, newOptions()));
    await app.post('/pay', { preHandler: [note, hook] }, handler).ready();
    const send = await clientOf(app.routing);
    for (const isReplay of [false, true]) expect(await send()).toMatchObject({ status, isReplay });
    expect([attempts, handler.mock.calls.length]).toEqual([[1], status === 200 ? 1 : 0]);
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
    for (const key of ['a', '"a";try=2', 'a, a', '"a", "b"'])
      expect([await old(key), await now(key)]).toEqual([key, key]);
    expect([await now('"c";try=1'), await old('"c";try=1'), await old('c')]).toEqual(Array(3).fill('"c";try=1'));
    expect(handler).toHaveBeenCalledTimes(5);
  },
);
