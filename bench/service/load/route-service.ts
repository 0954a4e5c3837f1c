import { createHash } from 'node:crypto';
import type { AddressInfo } from 'node:net';
import { pathToFileURL } from 'node:url';
import fastify, { type FastifyRequest } from 'fastify';
import { connect, type KV } from 'nats';
import type { RouteOptions } from './route.ts';
import { PATIENCE_MS } from './store.ts';

/* A Fastify service with one idempotent route. It sends its port to its parent, and its heap in answer to each message. */

const { system, servers, library, bucket, keep } = JSON.parse(process.argv[2] ?? '') as RouteOptions;
const connection = await connect({ servers: [...servers] });
const app = fastify();
const charge = (request: FastifyRequest) => ({ receipt: request.headers['idempotency-key'] });
const callerOf = () => 'ann';

if (system === 'stele-route') {
  const root = pathToFileURL(library ?? '');
  const { createRegisters } = (await import(root.href)) as typeof import('../../../src/index.ts');
  const recipes = (await import(
    new URL('recipes/index.js', root).href
  )) as typeof import('../../../src/recipes/index.ts');
  const registers = createRegisters(connection, { timeoutMs: PATIENCE_MS });
  await app.register(recipes.fastifyIdempotency(registers, { scope: keep ? 'expiring' : 'payments', callerOf, keep }));
  app.post('/payments', async (request) => charge(request));
} else {
  const kv = await connection.jetstream({ timeout: PATIENCE_MS }).views.kv(bucket ?? '');
  app.post('/payments', (request) => byHand(kv, request));
}

/** Claims the key, and then writes the result. It has no code for retries, which the benchmark does not send. */
async function byHand(kv: KV, request: FastifyRequest): Promise<object> {
  const hashOf = (value: unknown) => createHash('sha256').update(JSON.stringify(value)).digest('hex');
  const name = `payments.${hashOf([callerOf(), request.headers['idempotency-key']])}`;
  const fingerprint = hashOf(request.body);
  const revision = await kv.create(name, JSON.stringify({ fingerprint, startedMs: Date.now() }));
  const body = charge(request);
  await kv.update(name, JSON.stringify({ fingerprint, status: 200, body }), revision);
  return body;
}

await app.listen({ host: '127.0.0.1', port: 0 });
process.on('disconnect', () => process.exit());
process.on('message', () => {
  globalThis.gc?.();
  process.send?.(process.memoryUsage().heapUsed);
});
process.send?.((app.server.address() as AddressInfo).port);
