import { connect, type NatsConnection } from 'nats';
import { expect, onTestFinished, test } from 'vitest';
import { createRegisters } from '../../src/index.ts';
import { PATIENT } from '../support/patient.ts';
import { startServiceWorld } from '../support/service-world.ts';
import { runTraced, SPAN } from '../support/traced.ts';

await runTraced('client/write-read.test.ts', 'client/retries.test.ts');

async function startWorld(config?: string) {
  const world = await startServiceWorld(config === undefined ? {} : { config });
  onTestFinished(() => world.close());
  /** The headers of each request, as NATS has them. */
  const heard: (string | undefined)[] = [];
  world.client.subscribe('register.>', { callback: (_, { headers }) => heard.push(headers?.get('traceparent')) });
  const connection = await connect({ servers: world.server.url });
  onTestFinished(() => connection.close());
  return { world, heard, connection, registers: createRegisters(connection, PATIENT) };
}

test('what an agent appends to a lone write, a retry of it, a read and a batch is sent, once with each', async () => {
  const { world, heard, registers } = await startWorld();
  world.member.nextWrites.push(() => ({ outcome: 'unknown' }));
  await registers.write('orders.1', 'alice');
  await registers.read('orders.1');
  await Promise.all(['orders.2', 'orders.3'].map((name) => registers.write(name, 'bob')));
  // Another connection hears them, maybe later than their answers are here.
  await expect.poll(() => heard).toEqual([SPAN, SPAN, SPAN, SPAN]);
});

test('calls together that fill a message, and no more than that, are carried out though an agent adds to it', async () => {
  const { registers } = await startWorld('max_payload: 10000');
  const names = Array.from({ length: 100 }, (_, index) => `orders.${index}`);
  const results = await Promise.all(names.map((name) => registers.write(name, 'x'.repeat(300))));
  expect(results.map(({ outcome }) => outcome)).toEqual(names.map(() => 'won'));
  const values = await Promise.all(names.map((name) => registers.read(name)));
  expect(values).toEqual(names.map(() => 'x'.repeat(300)));
});

test.each([
  ['before anything left is known not to have started', false, { code: 'STELE_REFUSED', status: 503 }],
  ['after the request left is unknown', true, { code: 'STELE_UNKNOWN' }],
])('a write whose agent throws %s', async (_, leaves, expected) => {
  const { registers, connection } = await startWorld();
  const publish = connection.publish.bind(connection);
  const broken: NatsConnection['publish'] = (...sent) => {
    if (leaves) publish(...sent);
    throw new TypeError('span is not a function');
  };
  Object.assign(connection, { publish: broken });
  const failure = await registers.write('orders.1', 'alice').catch((error: unknown) => error);
  expect(failure).toMatchObject({ ...expected, message: expect.stringContaining('span is not a function') });
});
