import { connect, type NatsConnection } from 'nats';
import { beforeEach, describe, expect, test } from 'vitest';
import { createRegisters, type Decisions } from '../../src/index.ts';
import { askJetStream, createDecisionsStream, jetStreamConfig, publishDecisions } from '../support/decisions-stream.ts';
import { startNatsServer } from '../support/nats-server.ts';
import { PATIENT } from '../support/patient.ts';
import { undo } from '../support/undo.ts';

let nats: NatsConnection;
beforeEach(async () => {
  const { config, remove } = await jetStreamConfig();
  undo.add(remove);
  const server = await startNatsServer({ config });
  undo.add(() => server.stop());
  nats = await connect({ servers: server.url });
  undo.add(() => nats.close());
  await createDecisionsStream(nats);
  await publishDecisions(nats, ['a', 'b']);
});

const consumers = async () => (await askJetStream(nats, 'CONSUMER.NAMES.register_decided')).total;

async function first(decisions: Decisions): Promise<string | undefined> {
  for await (const { name } of decisions) return name;
  return undefined;
}

/** Returns the connection with another way to answer requests. `ask` sends the real one. */
function intercepted(answer: (subject: string, ask: () => Promise<unknown>) => Promise<unknown>): NatsConnection {
  return Object.assign(Object.create(nats) as NatsConnection, {
    request: (...args: Parameters<NatsConnection['request']>) => answer(args[0], () => nats.request(...args)),
  });
}

describe('a loop without a durable name leaves no consumer', () => {
  test.each(['start', 2] as const)('after a break (from: %s)', async (from) => {
    for (let loops = 0; loops < 5; loops += 1) await first(createRegisters(nats, PATIENT).decisions({ from }));
    await expect.poll(consumers).toBe(0);
  });

  test('after it was stopped while it was busy with a decision', async () => {
    const decisions = createRegisters(nats, PATIENT).decisions();
    await decisions[Symbol.asyncIterator]().next();
    decisions.stop();
    await expect.poll(consumers).toBe(0);
  });

  test('after it was stopped while JetStream created the consumer', async () => {
    let created = 0;
    const stopping = intercepted(async (subject, ask) => {
      const answer = await ask();
      created += Number(subject.includes('CONSUMER.CREATE'));
      decisions.stop();
      return answer;
    });
    const decisions = createRegisters(stopping).decisions();
    expect(await first(decisions)).toBeUndefined();
    await expect.poll(async () => [created, await consumers()]).toEqual([1, 0]);
  });

  test('after a mirror was disposed', async () => {
    const mirror = await createRegisters(nats, PATIENT).mirror();
    expect(await consumers()).toBe(1);
    await mirror[Symbol.asyncDispose]();
    await expect.poll(consumers).toBe(0);
  });
});

test('a durable consumer outlasts its loop', async () => {
  await first(createRegisters(nats, PATIENT).decisions({ durable: 'billing' }));
  expect(await consumers()).toBe(1);
});

test.each([
  [10_118, 'stream is offline'],
  [10_119, 'consumer is offline'],
])('a loop waits while JetStream answers %i, "%s"', async (err_code, description) => {
  // It is offline when the loop begins, and again later.
  let refusals = 2;
  const offline = { data: Buffer.from(JSON.stringify({ error: { code: 500, err_code, description } })) };
  const connection = intercepted(async (_, ask) => (refusals-- > 0 ? offline : await ask()));
  const names = new Set<string>();
  for await (const { name } of createRegisters(connection, PATIENT).decisions({ durable: 'billing' })) {
    const isNew = !names.has(name);
    if (names.add(name).size === 3) break;
    if (name !== 'b' || !isNew) continue;
    refusals = 2;
    // The failed pull makes the loop ask for its consumer.
    await askJetStream(nats, 'CONSUMER.DELETE.register_decided.billing');
    await publishDecisions(nats, ['c']);
  }
  expect([...names]).toEqual(['a', 'b', 'c']);
  expect(refusals).toBeLessThan(0);
});

test.each(['', 'a.b', 'a b', '*', 7])('the JetStream domain %j is refused', (domain) => {
  const create = () => createRegisters(nats, { jetstreamDomain: domain as string });
  expect(create).toThrow(/cannot be a JetStream domain/);
});
