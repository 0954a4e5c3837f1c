import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { startTestCluster } from '../../src/testing/index.ts';
import { startScript } from '../cli/support.ts';

const EXAMPLE = join(import.meta.dirname, '../../examples/idempotent-endpoint.ts');

async function startCopy(environment: Record<string, string>) {
  const running = startScript(EXAMPLE, [], { PORT: '0', ...environment });
  onTestFinished(() => void running.process.kill('SIGKILL'));
  const [url = ''] = await running.untilPrinted(/http:\S+(?=\n)/);
  const pay = (key: string, amount = 20, user = 'ann') =>
    fetch(`${url}/payments`, {
      method: 'POST',
      headers: { 'Idempotency-Key': key, Authorization: `Basic ${btoa(`${user}:secret`)}` },
      body: JSON.stringify({ amount }),
    });
  return { running, pay };
}

/** Sends a request as a client does: again after each 409 or 503. */
async function untilAnswered(send: () => Promise<Response>): Promise<Response> {
  for (;;) {
    const response = await send();
    if (![409, 503].includes(response.status)) return response;
  }
}

test('a copy of the Hono example is killed while it charges: one other takes over, and all get its receipt', async () => {
  await using cluster = await startTestCluster({ members: 1 });
  const start = (BANK_MS: string, LEASE_MS: string) => startCopy({ STELE_NATS: cluster.url, BANK_MS, LEASE_MS });
  const [doomed, one, other] = await Promise.all([start('600000', '1000'), start('50', '60000'), start('50', '60000')]);
  const cutOff = doomed.pay('cart-17').catch(() => 'cut off');
  const [, id] = await doomed.running.untilPrinted(/attempt 1 charges ann 20 as (\w{64})/);
  doomed.running.process.kill('SIGKILL');
  expect(await cutOff).toBe('cut off');

  const copies = [one, other, one, other, one, other];
  const responses = await Promise.all(copies.map(({ pay }) => untilAnswered(() => pay('cart-17'))));
  const bodies = await Promise.all(responses.map((response) => response.text()));
  expect(responses.map(({ status }) => status)).toEqual(copies.map(() => 201));
  expect(new Set(bodies).size).toBe(1);
  expect(JSON.parse(bodies[0] ?? '')).toMatchObject({ amount: 20, attempt: 2 });
  expect(responses.filter(({ headers }) => headers.get('Idempotent-Replayed') === 'true')).toHaveLength(5);
  expect(new Set(responses.map(({ headers }) => headers.get('Content-Type')))).toEqual(new Set(['application/json']));
  const charges = () => `${one.running.printed()}${other.running.printed()}`.match(/^attempt.*/gm);
  await expect.poll(charges).toEqual([`attempt 2 charges ann 20 as ${id}`]);

  expect((await one.pay('cart-17', 21)).status).toBe(422);
  expect(await (await one.pay('cart-17', 21, 'bob')).json()).toMatchObject({ amount: 21, attempt: 1 });
});
