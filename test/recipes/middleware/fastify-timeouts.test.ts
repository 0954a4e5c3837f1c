import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import fastify, { type FastifyReply } from 'fastify';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { fastifyIdempotency } from '../../../src/recipes/index.ts';
import { createMemoryRegisters, type TestRegisters } from '../../../src/testing/index.ts';
import { clientOf } from '../http-client.ts';

let registers: TestRegisters;
beforeEach(() => {
  registers = createMemoryRegisters({ timeoutMs: 30_000 });
});
afterEach(() => registers[Symbol.asyncDispose]());

const OPTIONS = { callerOf: () => 'ann', waitMs: 60_000, releaseOnError: true };
/** Fastify ends the timer of `handlerTimeout` once a body has been read. */
const soon = () => ({ body: null, signal: AbortSignal.timeout(10_000) });
const timeOut = (reply: FastifyReply, page: unknown) => void (reply.sent || reply.code(503).send(page));

async function guarded(scopes: string[], options = {}) {
  const app = fastify();
  for (const scope of scopes) await app.register(fastifyIdempotency(registers, { ...OPTIONS, ...options, scope }));
  return { app };
}

test.each([
  ['a result', () => 'paid', 200],
  ['callNotFound', (reply: FastifyReply) => reply.callNotFound(), 404],
])('a timeout can answer while the failure of a hook after %s waits for the members', async (_, respond, status) => {
  const { app } = await guarded(['pay']);
  const failed = Promise.withResolvers<{ reply: FastifyReply }>();
  const commit = vi.fn(async (_request: unknown, _reply: FastifyReply) => undefined);
  commit.mockImplementationOnce(async (_, reply) => {
    await registers.loseMajority();
    failed.resolve({ reply });
    throw new Error('no commit');
  });
  app.addHook('onSend', commit).post('/pay', async (_, reply) => respond(reply));
  await app.ready();
  const send = await clientOf(app.routing);

  const first = send(soon());
  const { reply } = await failed.promise;
  await nextTurn();
  timeOut(reply, 'too slow');
  expect(await first).toMatchObject({ status: 503, body: expect.stringContaining('too slow') });
  await registers.restoreMajority();
  expect(await send(soon())).toMatchObject({ status, isReplay: false });
});

describe.each([[['pay']], [['pay', 'inner']]])('under the scopes %j', (scopes) => {
  test.each([
    ['returns', (reply: FastifyReply) => reply.callNotFound()],
    ['only makes', (reply: FastifyReply) => void reply.callNotFound()],
  ])('a handler that %s a call of callNotFound after handlerTimeout has its 404 replayed', async (_, respond) => {
    const { app } = await guarded(scopes);
    const timedOut = Promise.withResolvers<void>();
    const handler = vi.fn(async (_request: unknown, reply: FastifyReply) => {
      await timedOut.promise;
      return respond(reply);
    });
    await app.post('/pay', { handlerTimeout: 1_000 }, handler).ready();
    const send = await clientOf(app.routing);

    expect(await send(soon())).toMatchObject({ status: 503 });
    timedOut.resolve();
    expect(await send(soon())).toMatchObject({ status: 404, body: expect.stringContaining('not found') });
    expect(handler).toHaveBeenCalledOnce();
  });
});

test.each([0, 500])('a second scope leaves alone an earlier timeout, whose hooks take %i ms', async (hookMs) => {
  const { app } = await guarded(['pay'], { leaseMs: 2_000 });
  const between = Promise.withResolvers<{ reply: FastifyReply }>();
  const timedOut = Promise.withResolvers<void>();
  let reply: FastifyReply;
  app.addHook('onRequest', async (_, given) => {
    reply = given;
  });
  const callerOf = async () => {
    between.resolve({ reply });
    await timedOut.promise;
    return 'ann';
  };
  await app.register(fastifyIdempotency(registers, { callerOf, scope: 'inner' }));
  const handler = vi.fn(async () => 'paid');
  await app
    .addHook(
      'preSerialization',
      (_request, _reply, _payload, done) => void (hookMs === 0 ? done() : sleep(hookMs).then(() => done())),
    )
    .post('/pay', handler)
    .ready();
  const send = await clientOf(app.routing);

  const first = send(soon());
  timeOut((await between.promise).reply, { message: 'too slow' });
  timedOut.resolve();
  expect(await first).toMatchObject({ status: 503, body: '{"message":"too slow"}' });
  expect(await send(soon())).toMatchObject({ status: 503, isReplay: true, body: '{"message":"too slow"}' });
  expect(handler).not.toHaveBeenCalled();
});
