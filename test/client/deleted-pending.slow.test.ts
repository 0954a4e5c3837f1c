import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'nats';
import { expect, test } from 'vitest';
import { createRegisters } from '../../src/index.ts';
import { askJetStream, createDecisionsStream, jetStreamConfig, publishDecisions } from '../support/decisions-stream.ts';
import { startNatsServer } from '../support/nats-server.ts';
import { PATIENT } from '../support/patient.ts';
import { undo } from '../support/undo.ts';

const CONSUMER = 'register_decided.billing';

test.for([
  { where: 'at its position', redelivered: [] },
  { where: 'behind one that was delivered twice', redelivered: ['orders.twice'] },
])('a durable reader goes on after it missed the deletion of open decisions $where', async ({ redelivered }) => {
  const { config, directory, remove } = await jetStreamConfig();
  undo.add(remove);
  const start = async () => {
    const server = await startNatsServer({ config });
    const nats = await connect({ servers: server.url });
    const stop = () => nats.close().then(() => server.stop());
    undo.add(stop);
    return { nats, stop };
  };
  const retired = (from: number) => Array.from({ length: 20 }, (_, at) => `orders.${from + at}`);
  const names = [...redelivered, 'users.1', ...retired(0), 'users.2', 'orders.done', 'orders.open', ...retired(20)];

  const first = await start();
  await createDecisionsStream(first.nats);
  await publishDecisions(first.nats, names);
  const settings = { durable_name: 'billing', filter_subject: 'register.decided.orders.>', ack_policy: 'explicit' };
  await askJetStream(first.nats, `CONSUMER.DURABLE.CREATE.${CONSUMER}`, {
    stream_name: 'register_decided',
    config: { ...settings, ack_wait: 1e9 },
  });
  const fetch = async (batch: number) => {
    const messages = [];
    const pull = first.nats.jetstream().fetch('register_decided', 'billing', { batch, expires: 60_000 });
    for await (const message of pull) messages.push(message);
    return messages;
  };
  if (redelivered.length > 0) for (const message of await fetch(redelivered.length)) message.nak();
  for (const message of await fetch(42 + redelivered.length)) {
    if (/done|twice/.test(message.subject)) await message.ackAck({ timeout: 60_000 });
  }
  await first.stop();

  // The consumer misses the deletions, as it does while it has no leader, or if its server is killed.
  const state = join(directory, 'jetstream/$G/streams/register_decided/obs/billing/o.dat');
  await cp(state, `${directory}/before`);
  const second = await start();
  for (const [at, name] of names.entries()) {
    if (/^orders\.\d/.test(name))
      await askJetStream(second.nats, 'STREAM.MSG.DELETE.register_decided', { seq: at + 1 });
  }
  await second.stop();
  await cp(`${directory}/before`, state);

  const { nats } = await start();
  const received: string[] = [];
  const decisions = createRegisters(nats, PATIENT).decisions({ pattern: 'orders.>', durable: 'billing' });
  undo.add(() => decisions.stop());
  // Only a message that is due again holds up the others.
  await expect.poll(() => askJetStream(nats, `CONSUMER.INFO.${CONSUMER}`)).toHaveProperty('name');
  await sleep(2_000);
  await publishDecisions(nats, ['orders.new']);
  for await (const { name } of decisions) if (received.push(name) === 2) break;
  expect(received.sort()).toEqual(['orders.new', 'orders.open']);
});
