import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { BadInputError } from '../../src/index.ts';
import { type IdempotentEndpointOptions, idempotentEndpoint } from '../../src/recipes/index.ts';
import { createMemoryRegisters, type TestRegisters } from '../../src/testing/index.ts';

let registers: TestRegisters;
beforeEach(() => {
  registers = createMemoryRegisters({ timeoutMs: 30_000 });
});
afterEach(() => registers[Symbol.asyncDispose]());

function endpoint(
  handler: (request: Request) => Response | Promise<Response>,
  options: Partial<IdempotentEndpointOptions> = {},
) {
  const callerOf = ({ headers }: Request) => headers.get('User') ?? '';
  return idempotentEndpoint(registers, { scope: 'pay', callerOf, ...options }, handler);
}

function request({
  key = 'cart-17',
  user = 'ann',
  method = 'POST',
  url = 'http://a.test/pay',
  body = '{"amount":20}',
} = {}) {
  return new Request(url, { method, body, headers: { 'Idempotency-Key': key, User: user } });
}

async function partsOf(response: Response) {
  const { status, statusText, headers } = response;
  return { status, statusText, headers: [...headers], body: new Uint8Array(await response.arrayBuffer()) };
}

const COOKIES: [string, string][] = [
  ['Set-Cookie', 'a=1; Expires=Wed, 21 Oct 2026 07:28:00 GMT'],
  ['Set-Cookie', 'b=2'],
  ['X-Name', 'Zo\xeb'],
];
const BYTES = Uint8Array.from({ length: 60_000 }, (_, index) => index);

test.each([
  ['bytes and cookies', () => new Response(BYTES, { status: 201, statusText: 'Made', headers: COOKIES })],
  ['no body', () => new Response(null, { status: 204 })],
  ['a redirect', () => Response.redirect('http://a.test/receipts/1', 303)],
  ['a stream', () => new Response(new Blob(['\ufeffone\n', 'two']).stream())],
  ['an error', () => Response.json({ error: 'declined' }, { status: 502 })],
])('a response with %s is replayed to the byte, and the replay says so', async (_, respond) => {
  const handler = vi.fn(respond);
  const expected = await partsOf(respond());
  expect(await partsOf(await endpoint(handler)(request()))).toEqual(expected);
  const replay = await endpoint(handler)(request());
  expect(replay.headers.get('Idempotent-Replayed')).toBe('true');
  replay.headers.delete('Idempotent-Replayed');
  expect(await partsOf(replay)).toEqual(expected);
  expect(handler).toHaveBeenCalledTimes(1);
});

test('method, path, query and body make a request; its host and the quotes of its key do not', async () => {
  const pay = endpoint(async (given) => new Response(await given.text()));
  expect(await (await pay(request({ key: 'a"b' }))).text()).toBe('{"amount":20}');
  const others = [{ method: 'PUT' }, { url: 'http://a.test/refund' }, { url: 'http://a.test/pay?a' }, { body: '{}' }];
  for (const other of others) expect((await pay(request({ key: 'a"b', ...other }))).status).toBe(422);
  const retry = await pay(request({ key: '"a\\"b"', url: 'http://b.test/pay' }));
  expect(retry.headers.get('Idempotent-Replayed')).toBe('true');
  expect(await (await pay(request({ key: 'a"b', user: 'bob', body: 'of bob' }))).text()).toBe('of bob');
});

test('the key and the payload can come from the body, which the handler can still read', async () => {
  const bodyOf = async (given: Request) => (await given.json()) as { id: string; amount: number };
  const pay = endpoint(async (given) => Response.json(await bodyOf(given)), {
    keyOf: async (given) => (await bodyOf(given)).id,
    payloadOf: async (given) => (await bodyOf(given)).amount,
  });
  const send = (body: object) => pay(request({ key: '', body: JSON.stringify(body) }));
  await send({ id: 'a', amount: 1, sentMs: 1 });
  expect(await (await send({ id: 'a', amount: 1, sentMs: 2 })).json()).toMatchObject({ sentMs: 1 });
  expect((await send({ id: 'a', amount: 2 })).status).toBe(422);
});

async function expectProblem(answer: Promise<Response>, status: number, retryAfter: string | null = null) {
  const response = await answer;
  expect([response.status, response.headers.get('Retry-After')]).toEqual([status, retryAfter]);
  expect(response.headers.get('Content-Type')).toBe('application/problem+json');
  expect(await response.json()).toEqual({ status, title: expect.any(String), detail: expect.any(String) });
}

test('no key is 400, and failing registers are 503; the handler does not run', async () => {
  const pay = endpoint(() => expect.unreachable());
  await expectProblem(pay(new Request('http://a.test/pay', { method: 'POST' })), 400);
  await expectProblem(pay(request({ key: '""' })), 400);
  registers.failNextWrite({ outcome: 'refused' });
  await expectProblem(pay(request()), 503, '1');
  for (const _ of [1, 2]) registers.failNextWrite({ outcome: 'unknown', takesEffect: false });
  await expectProblem(pay(request()), 503, '1');
  await registers[Symbol.asyncDispose]();
  await expectProblem(pay(request()), 503, '1');
});

test('the error of a handler goes to the framework, and the key is 409 during its lease', async () => {
  const pay = endpoint(() => Promise.reject(new Error('The bank is down.')), { waitMs: 0 });
  await expect(pay(request())).rejects.toThrow('The bank is down.');
  await expectProblem(pay(request()), 409, '1');
});

test('a response that is too large reaches its runner, and is 500 for all others, without a second run', async () => {
  const handler = vi.fn(() => new Response(new Uint8Array(66_000)));
  const pay = endpoint(handler, { leaseMs: 1 });
  expect((await (await pay(request())).arrayBuffer()).byteLength).toBe(66_000);
  await expectProblem(pay(request()), 500);
  expect(handler).toHaveBeenCalledTimes(1);
});

test('a body that was read before needs payloadOf, and an error says so', async () => {
  const used = async () => {
    const given = request();
    await given.text();
    return given;
  };
  await expect(endpoint(() => expect.unreachable())(await used())).rejects.toThrow(/read before.*payloadOf/);
  const reading = endpoint(() => expect.unreachable(), { payloadOf: (given) => given.text() });
  await expect(reading(await used())).rejects.toThrow(TypeError);
  const pay = endpoint(() => new Response('paid'), { payloadOf: () => ({ amount: 20 }) });
  expect(await (await pay(await used())).text()).toBe('paid');
  expect((await pay(await used())).headers.get('Idempotent-Replayed')).toBe('true');
});

test('payloadOf may return a form', async () => {
  const pay = endpoint(() => new Response('paid'), { payloadOf: (given) => given.formData() });
  const statusOf = async (text: string) => {
    const body = new FormData();
    body.set('scan', new Blob([text]), 'scan.txt');
    return (await pay(request({ body: body as never }))).status;
  };
  expect([await statusOf('a'), await statusOf('a'), await statusOf('b')]).toEqual([200, 200, 422]);
});

test('a body without an end is read up to the limit, also if a function of the options would read it', async () => {
  let pulled = 0;
  const body = new ReadableStream({ pull: (stream) => stream.enqueue(new Uint8Array(1_000).fill(++pulled)) });
  const endless = new Request('http://a.test/pay', { method: 'POST', body, duplex: 'half' });
  const pay = endpoint(() => expect.unreachable(), { bodyBytesMax: 10_000, keyOf: (given) => given.text() });
  await expectProblem(pay(endless), 413);
  expect(pulled).toBeLessThan(20);
});

test('a safe method needs a key unless passSafeMethods is set', async () => {
  const get = (options = {}) => endpoint(() => new Response('list'), options)(new Request('http://a.test/pay'));
  expect([(await get()).status, (await get({ passSafeMethods: true })).status]).toEqual([400, 200]);
});

test('invalid options are refused when the endpoint is made, and a missing caller before the handler runs', async () => {
  const handler = () => expect.unreachable();
  expect(() => endpoint(handler, { scope: 'a b' })).toThrow(BadInputError);
  expect(() => endpoint(handler, { callerOf: undefined as never })).toThrow(/callerOf/);
  const invalid = { releaseOn: ['5'], replayHeaders: 'Location', bodyBytesMax: -1, isKeyOptional: 1, onUnavailable: 1 };
  for (const [name, value] of Object.entries(invalid)) expect(() => endpoint(handler, { [name]: value })).toThrow(name);
  await expect(endpoint(handler, { callerOf: () => null as never })(request())).rejects.toThrow(/caller/);
});
