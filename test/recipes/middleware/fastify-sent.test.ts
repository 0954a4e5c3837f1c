import { setTimeout as sleep } from 'node:timers/promises';
import fastify, { type FastifyInstance, type RouteHandlerMethod } from 'fastify';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { fastifyIdempotency } from '../../../src/recipes/index.ts';
import { createMemoryRegisters, type TestRegisters } from '../../../src/testing/index.ts';
import { clientOf } from '../http-client.ts';
import { fail, fromPool } from './kits/kit.ts';

// Fastify drops a response between two hooks if its reply counts as sent. To all other code, it must count as sent.

let registers: TestRegisters;
beforeEach(() => {
  registers = createMemoryRegisters({ timeoutMs: 30_000 });
});
afterEach(() => registers[Symbol.asyncDispose]());

const OPTIONS = { callerOf: () => 'ann', waitMs: 60_000 };

const HOOKS: Record<string, (app: FastifyInstance) => unknown> = {
  'no hook': () => undefined,
  'an onSend hook that calls back from a pool': (app) =>
    app.addHook('onSend', (_request, _reply, payload, done) => fromPool(() => done(null, payload))),
  'a preSerialization hook that calls back from a pool': (app) =>
    app.addHook('preSerialization', (_request, _reply, payload, done) => fromPool(() => done(null, payload))),
};

const HANDLERS: [string, RouteHandlerMethod, status: number][] = [
  ['a result', async () => ({ message: 'decided' }), 200],
  ['a thrown answer', async () => fail(Object.assign(new Error('decided'), { statusCode: 402 })), 402],
  ['the page of callNotFound', (_, reply) => reply.callNotFound(), 404],
];

describe.each([[['pay']], [['pay', 'inner']]])('under the scopes %j', (scopes) => {
  async function start(handler: RouteHandlerMethod, prepare: (app: FastifyInstance) => unknown, options = {}) {
    const app = fastify();
    for (const scope of scopes) await app.register(fastifyIdempotency(registers, { ...OPTIONS, ...options, scope }));
    prepare(app);
    app.setNotFoundHandler((_, reply) => reply.code(404).send({ message: 'decided' }));
    await app.post('/pay', handler).ready();
    const send = await clientOf(app.routing);
    return () => send({ signal: AbortSignal.timeout(20_000) });
  }

  describe.each(Object.entries(HOOKS))('with %s', (_, prepare) => {
    test.each(HANDLERS)('%s is sent, and replayed', async (_name, handle, status) => {
      const handler = vi.fn(handle);
      const send = await start(handler, prepare);
      for (const isReplay of [false, true])
        expect(await send()).toMatchObject({ status, isReplay, body: expect.stringContaining('decided') });
      expect(handler).toHaveBeenCalledOnce();
    });
  });

  test.each(HANDLERS)(
    'an onSend hook that fails for %s gives an error, and the retry runs',
    async (_, handle, status) => {
      const commit = vi.fn(async () => undefined).mockRejectedValueOnce(new Error('no commit'));
      const handler = vi.fn(handle);
      const send = await start(handler, (app) => app.addHook('onSend', commit), { releaseOnError: true });
      expect(await send()).toMatchObject({ isReplay: false, body: expect.stringContaining('no commit') });
      expect(await send()).toMatchObject({ status, isReplay: false, body: expect.stringContaining('decided') });
      expect(handler).toHaveBeenCalledTimes(2);
    },
  );

  test('a pool that sends its own response, and then calls back, does not replace the one in the hooks', async () => {
    const seen: boolean[] = [];
    const intrude = (app: FastifyInstance) =>
      app.addHook('onSend', (_request, reply, payload, done) =>
        fromPool(async () => {
          if (seen.push(reply.sent) === 1) reply.code(503).send('late');
          await sleep(1);
          done(null, payload);
        }),
      );
    const send = await start(async () => 'paid', intrude);
    for (const isReplay of [false, true]) expect(await send()).toMatchObject({ status: 200, isReplay, body: 'paid' });
    expect(seen[0]).toBe(true);
  });
});
