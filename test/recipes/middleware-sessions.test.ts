import cookie from '@fastify/cookie';
import session from '@fastify/session';
import fastify from 'fastify';
import { expect, test } from 'vitest';
import { fastifyIdempotency } from '../../src/recipes/index.ts';
import { createMemoryRegisters } from '../../src/testing/index.ts';
import { clientOf } from './http-client.ts';

test("a replay in Fastify has the handler's cookie and a session of its own, which no register holds", async () => {
  await using registers = createMemoryRegisters({ timeoutMs: 30_000 });
  const app = fastify()
    .register(cookie)
    .register(session, { secret: 's'.repeat(32), cookie: { secure: false } });
  await app.register(fastifyIdempotency(registers, { scope: 'pay', callerOf: () => 'firm' }));
  await app.post('/pay', (_, reply) => reply.setCookie('receipt', '1').send('paid')).ready();
  const send = await clientOf(app.routing);
  const cookies = [await send(), await send(), await send({ body: {} })].map(({ headers }) => headers.getSetCookie());
  const [own, fresh] = ['receipt=1; SameSite=Lax', expect.stringMatching(/^sessionId=/)];
  expect(cookies).toEqual([[own, fresh], [own, fresh], [fresh]]);
  expect(new Set(cookies.flat()).size).toBe(4);
  for await (const { name } of registers.list()) {
    expect(new TextDecoder().decode(await registers.readBytes(name))).not.toContain('sessionId');
  }
});
