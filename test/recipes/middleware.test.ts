import { once } from 'node:events';
import { type IncomingMessage, request as requestOf } from 'node:http';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { RefusedError } from '../../src/index.ts';
import * as recipes from '../../src/recipes/index.ts';
import { createMemoryRegisters, type TestRegisters } from '../../src/testing/index.ts';
import { type Answer, FRAMEWORKS, type Framework, type Service } from './frameworks.ts';
import { clientOf } from './http-client.ts';

// What the middleware does in every framework.

let registers: TestRegisters;
beforeEach(() => {
  registers = createMemoryRegisters({ timeoutMs: 30_000 });
});
afterEach(() => registers[Symbol.asyncDispose]());

describe.each(Object.keys(FRAMEWORKS) as Framework[])('%s', (framework) => {
  async function start(options: Service['options'] = {}, answer: Service['handle'] = (body) => ({ body })) {
    const handle = vi.fn(answer);
    const service = { registers, options: { waitMs: 60_000, ...options }, handle };
    return { handle, send: await clientOf(await FRAMEWORKS[framework](service)) };
  }

  test('runs one of twenty requests, and gives all its status, headers and body', async () => {
    const headers: Answer['headers'] = [
      ['Location', '/receipts/1'],
      ['Set-Cookie', 'a=1'],
      ['Set-Cookie', 'b=2'],
    ];
    const { handle, send } = await start({}, (body) => ({ headers, body }));
    const answers = await Promise.all(Array.from({ length: 20 }, () => send()));
    expect(handle.mock.calls).toEqual([['{"amount":20}', { attempt: 1, id: expect.stringMatching(/^\w{64}$/) }]]);
    expect(answers.filter(({ isReplay }) => isReplay)).toHaveLength(19);
    for (const answer of answers) {
      expect(answer).toMatchObject({ status: 201, body: '{"amount":20}' });
      expect([answer.headers.get('Location'), ...answer.headers.getSetCookie()]).toEqual(['/receipts/1', 'a=1', 'b=2']);
      expect(answer.headers.get('Content-Type')).toMatch(/^text\/plain/);
    }
    expect(new Set(answers.map((answer) => answer.headers.get('X-Request-Id'))).size).toBe(20);
  });

  test('answers 400 without a key and 422 for another request, and keeps callers apart', async () => {
    const { handle, send } = await start();
    const refusal = await send({ key: '' });
    expect(JSON.parse(refusal.body)).toMatchObject({ status: 400 });
    expect(refusal.headers.get('Content-Type')).toBe('application/problem+json');
    expect(refusal.headers.has('X-Request-Id')).toBe(true);
    await send();
    for (const other of [{ body: { amount: 21 } }, { body: 'text' }, { query: '?a' }, { method: 'PUT' }]) {
      expect(await send(other)).toMatchObject({ status: 422 });
    }
    expect(await send({ key: '"cart-17"' })).toMatchObject({ status: 201, isReplay: true });
    expect(await send({ headers: { User: 'bob' } })).toMatchObject({ status: 201, isReplay: false });
    expect(handle).toHaveBeenCalledTimes(2);
  });

  test('recognizes a key that idempotentEndpoint has stored', async () => {
    const pay = recipes.idempotentEndpoint(
      registers,
      { scope: 'pay', callerOf: () => 'ann' },
      () => new Response('paid'),
    );
    const headers = { 'Idempotency-Key': 'cart-17' };
    await pay(new Request('http://shop/pay?a=1', { method: 'POST', headers, body: '{"b":1,"a":2}' }));
    const { send } = await start();
    expect(await send({ query: '?a=1', body: { b: 1, a: 2 }, headers: { User: 'ann' } })).toMatchObject({
      body: 'paid',
    });
  });

  test.each([
    ['no', null],
    ['a large', 'x'.repeat(3_000_000)],
  ])('leaves %s body to the handler', async (_, body) => {
    const { send } = await start({}, (given) => ({ body: `${given.length}` }));
    for (const isReplay of [false, true])
      expect(await send({ body })).toMatchObject({ body: `${body?.length ?? 0}`, isReplay });
  });

  test('gives the runner a response that is too large to keep', async () => {
    const { handle, send } = await start({}, () => ({ body: 'x'.repeat(66_000) }));
    expect((await send()).body).toHaveLength(66_000);
    expect(await send()).toMatchObject({ status: 500, body: expect.stringContaining('too large to keep') });
    expect(handle).toHaveBeenCalledTimes(1);
  });

  const picky = (body: string) => {
    if (body.includes('-')) throw Object.assign(new Error('negative'), { status: 400 });
    return { body };
  };

  test('leaves an error to the error handler, and keeps the lease', async () => {
    const { send } = await start({ waitMs: 0 }, () => Promise.reject(new Error('no bank')));
    expect(await send()).toMatchObject({ status: 500, body: 'handled: Error: no bank' });
    const retry = await send();
    expect([retry.status, retry.headers.get('Retry-After')]).toEqual([409, '1']);
  });

  test.each([{ releaseOnError: true }, { releaseOn: [400] }])(
    'takes a corrected body after an error, with %j',
    async (options) => {
      const { send } = await start(options, picky);
      expect(await send({ body: { amount: -1 } })).toMatchObject({ status: 400, body: 'handled: Error: negative' });
      for (const isReplay of [false, true]) expect(await send()).toMatchObject({ status: 201, isReplay });
    },
  );

  test.each<[Service['options']['releaseOn'], number[]]>([
    [undefined, [502, 502, 502]],
    [['5xx'], [502, 400, 400]],
    [({ status }) => status >= 400, [502, 400, 201]],
  ])('keeps the responses that releaseOn %s leaves', async (releaseOn, statuses) => {
    const { send } = await start({ releaseOn }, (body, { attempt }) => ({
      status: [502, 400][attempt - 1] ?? 201,
      body,
    }));
    for (const status of statuses) expect(await send()).toMatchObject({ status, body: '{"amount":20}' });
  });

  test('keeps only the headers of replayHeaders', async () => {
    const headers: Answer['headers'] = [
      ['Location', '/1'],
      ['Set-Cookie', 'secret=1'],
    ];
    const { send } = await start({ replayHeaders: ['Location'] }, (body) => ({ headers, body }));
    const shown = ({ headers }: { headers: Headers }) => ['Location', 'Set-Cookie'].map((name) => headers.get(name));
    expect([shown(await send()), shown(await send())]).toEqual([
      ['/1', 'secret=1'],
      ['/1', null],
    ]);
    for await (const { name } of registers.list()) {
      expect(new TextDecoder().decode(await registers.readBytes(name))).not.toContain('secret');
    }
  });

  test('lets safe methods pass, and requests without a key if that is optional', async () => {
    const { handle, send } = await start({ isKeyOptional: true });
    for (const sent of [{ key: '' }, { key: '' }, { method: 'GET', body: null }, { method: 'GET', body: null }, {}]) {
      expect(await send(sent)).toMatchObject({ status: 201, isReplay: false });
    }
    expect(await send()).toMatchObject({ isReplay: true });
    expect(new Set(handle.mock.calls.map(([, { id }]) => id)).size).toBe(5);
  });

  test.each([{ 'Content-Length': '1000000' }, {}])(
    'answers 413 before the end of a body, with headers %j',
    async (length) => {
      const { handle, send } = await start({ bodyBytesMax: 1_000 });
      const headers = { 'Idempotency-Key': 'k', 'Content-Type': 'text/csv', ...length };
      const upload = requestOf(send.url, { method: 'POST', headers }).on('error', () => undefined);
      upload.write('x'.repeat(1_001));
      const [response] = (await once(upload, 'response')) as [IncomingMessage];
      upload.destroy();
      expect([response.statusCode, handle.mock.calls]).toEqual([413, []]);
      expect(await send({ key: 'k', body: 'x'.repeat(1_000) })).toMatchObject({ status: 201 });
    },
  );

  test('answers 503 while the registers fail, and tells the hook why', async () => {
    const onUnavailable = vi.fn((_: unknown) => Promise.reject(new Error('The log is full.')));
    const { send } = await start({ onUnavailable });
    registers.failNextWrite({ outcome: 'refused' });
    const { status, headers } = await send();
    expect([status, headers.get('Retry-After')]).toEqual([503, '1']);
    expect(onUnavailable.mock.calls.map(([error]) => error)).toMatchObject([{ code: 'STELE_REFUSED', status: 429 }]);
    expect(await send()).toMatchObject({ status: 201 });
  });

  test('does not pass the status of a refusal to the client', async () => {
    const refuse = () => Promise.reject(new RefusedError(403, 'NATS does not permit it.'));
    const { send } = await start({}, refuse);
    expect(await send()).toMatchObject({ status: 500, body: expect.stringContaining('NATS does not permit') });
    vi.spyOn(registers, 'write').mockImplementation(refuse);
    expect(await send({ key: 'other' })).toMatchObject({ status: 500, body: expect.stringMatching(/^handled.*NATS/) });
  });
});

test('problemOf maps the errors of runIdempotent, and no others', () => {
  const errors = [
    new recipes.InProgressError(''),
    new recipes.KeyReusedError(''),
    new RefusedError(429, '', undefined, true),
    new RefusedError(403, ''),
    new Error(),
  ];
  expect(errors.map((error) => recipes.problemOf(error)?.status)).toEqual([409, 422, 503, undefined, undefined]);
});
