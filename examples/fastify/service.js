// A payment service on Fastify. Copy this folder, and run its test there:
//   npm init -y && npm pkg set type=module
//   npm install ../stele/stele-*.tgz nats fastify vitest@4
//   npx vitest run
import fastify from 'fastify';
import { connect } from 'nats';
import { createRegisters } from 'stele';
import { fastifyIdempotency, idempotentRunOf } from 'stele/recipes';

// By default the connection gives up after ten attempts, and every request then gets 503.
const nats = await connect({ servers: process.env.NATS_URL, maxReconnectAttempts: -1, timeout: 5_000 });
const registers = createRegisters(nats);
const onUnavailable = (error) => console.error(error);
const callerOf = (request) => request.headers['x-user']; // take it from your login instead

const app = fastify();
await app.register(fastifyIdempotency(registers, { scope: 'payments', callerOf, onUnavailable }));
app.post('/payments', async (request, reply) => {
  const { id } = idempotentRunOf(request);
  const charge = await fetch(`${process.env.BANK_URL}/${id}`, { method: 'POST' });
  return reply.code(201).send({ receipt: await charge.text(), amount: request.body.amount });
});
await app.listen({ host: '127.0.0.1', port: 0 });
console.log(app.server.address().port);

// `close` also waits for the handlers whose clients have left, so that their responses are stored.
process.once('SIGTERM', async () => {
  await app.close();
  await nats.close();
});
