// A payment endpoint on Hono. Start several copies (PORT=3001 …), and kill one while it charges:
//   curl -i localhost:3000/payments -u ann:secret -H 'Idempotency-Key: cart-17' -d '{"amount":20}'
import { setTimeout as sleep } from 'node:timers/promises';
import { serve } from '@hono/node-server';
import { Hono } from 'hono';
import { basicAuth } from 'hono/basic-auth';
import { connect } from 'nats';
import { createRegisters } from 'stele';
import { idempotentEndpoint } from 'stele/recipes';

const { STELE_NATS = 'nats://127.0.0.1:4222', PORT = 3000, BANK_MS = 3_000, LEASE_MS = 10_000 } = process.env;
const registers = createRegisters(await connect({ servers: STELE_NATS }));

const pay = idempotentEndpoint(
  registers,
  { scope: 'payments', leaseMs: Number(LEASE_MS), callerOf: (_, user: string) => user },
  async (request, { attempt, id }, user) => {
    const { amount } = (await request.json()) as { amount: number };
    // A real bank gets `id` as its own idempotency key, because an earlier attempt may have reached it.
    console.log(`attempt ${attempt} charges ${user} ${amount} as ${id}`);
    await sleep(Number(BANK_MS));
    return Response.json({ receipt: crypto.randomUUID(), amount, attempt }, { status: 201 });
  },
);

const app = new Hono<{ Variables: { user: string } }>();
app.use(
  basicAuth({
    verifyUser: (user, password, context) => {
      context.set('user', user);
      return password === 'secret';
    },
  }),
);
app.post('/payments', (context) => pay(context.req.raw, context.get('user')));

serve({ fetch: app.fetch, hostname: '127.0.0.1', port: Number(PORT) }, ({ port }) => {
  console.log(`listening on http://127.0.0.1:${port}`);
});
