// A payment endpoint on Hono. Start several copies (PORT=3001 …), and kill one while it charges:
//   curl -i localhost:3000/payments -u ann:secret -H 'Idempotency-Key: cart-17' -d '{"amount":20}'
import { setTimeout as sleep } from 'node:timers/promises';
import { serve } from '@hono/node-server';
import { type Context, Hono } from 'hono';
import { basicAuth } from 'hono/basic-auth';
import { connect } from 'nats';
import { createRegisters } from 'stele';
import { honoIdempotency, idempotentRunOf } from 'stele/recipes';

const { STELE_NATS = 'nats://127.0.0.1:4222', PORT = 3000, BANK_MS = 3_000, LEASE_MS = 10_000 } = process.env;
const registers = createRegisters(await connect({ servers: STELE_NATS, maxReconnectAttempts: -1, timeout: 5_000 }));

const callerOf = (context: Context) => context.get('user');
const idempotent = honoIdempotency(registers, {
  scope: 'payments',
  leaseMs: Number(LEASE_MS),
  callerOf,
  onUnavailable: (error) => console.error(error),
});

const app = new Hono<{ Variables: { user: string } }>();
app.use(
  basicAuth({
    verifyUser: (user, password, context) => {
      context.set('user', user);
      return password === 'secret';
    },
  }),
);
app.post('/payments', idempotent, async (context) => {
  const { amount } = await context.req.json<{ amount: number }>();
  const { attempt, id } = idempotentRunOf(context);
  // A real bank gets `id` as its own idempotency key, because an earlier attempt may have reached it.
  console.log(`attempt ${attempt} charges ${context.get('user')} ${amount} as ${id}`);
  await sleep(Number(BANK_MS));
  return context.json({ receipt: crypto.randomUUID(), amount, attempt }, 201);
});

serve({ fetch: app.fetch, hostname: '127.0.0.1', port: Number(PORT) }, ({ port }) => {
  console.log(`listening on http://127.0.0.1:${port}`);
});
