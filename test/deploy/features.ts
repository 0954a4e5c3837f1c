import { AckPolicy, type NatsConnection } from 'nats';
import { expect } from 'vitest';
import { followStatus } from '../../src/common/nats-libraries/connection-status.ts';
import { deniedIn } from '../../src/common/nats-libraries/nats-errors.ts';
import { createRegisters } from '../../src/index.ts';
import { undo } from '../support/undo.ts';

/** The ways into a running deployment. */
export interface Entrances {
  /** Connects as a user of `roles.conf`. */
  connect(user: string): Promise<NatsConnection>;
  /** Runs commands in the shell of the operator, and returns what they print. */
  operate(commands: string): Promise<string>;
  /** The command line as the user `admin`, in that shell. */
  readonly admin: string;
  /** The URLs of the members' metrics. */
  readonly metrics: readonly string[];
}

/** JetStream refuses while it elects a leader. */
const until = <T>(attempt: () => Promise<T>) => expect.poll(attempt, { timeout: 60_000, interval: 1_000 });

/** Uses what the pages offer, each as the user that SECURITY.md names for it. NATS must deny nothing. */
export async function useFeatures(deployment: Entrances): Promise<void> {
  const denied: unknown[] = [];
  const connect = async (user: string) => {
    const connection = await deployment.connect(user);
    undo.add(followStatus(connection, (status) => deniedIn(status) && denied.push([user, deniedIn(status)])));
    return connection;
  };
  const entrances = { ...deployment, connect };
  await until(() => entrances.operate('stele stream create')).toMatch(/the stream register_decided/);
  await useRegisters(entrances);
  await useStream(entrances);
  await useCommands(entrances);
  for (const url of entrances.metrics) expect(await (await fetch(url)).text()).toMatch(/^stele_build_info\{/m);
  expect(entrances.metrics).toHaveLength(3);
  expect(denied).toEqual([]);
}

async function useRegisters({ connect }: Entrances): Promise<void> {
  const as = async (user: string) => createRegisters(await connect(user), { timeoutMs: 60_000 });
  const [writer, reader] = [await as('writer'), await as('reader')];
  const watching = await connect('watcher');
  const watch = createRegisters(watching).watch('orders.eu.>');
  await watching.flush();
  const waits = [writer, reader].map((registers) => registers.waitFor('orders.eu.1'));
  await Promise.all([writer.write('orders.eu.1', 'alice'), writer.write('orders.eu.2', 'bob')]);
  expect(await Promise.all(waits)).toMatchObject([{ value: 'alice' }, { value: 'alice' }]);
  expect(await namesIn(reader.list('orders.eu.>'), 2)).toEqual(['orders.eu.1', 'orders.eu.2']);
  // The subscription of the watcher may reach another server later than a write.
  const watched = namesIn(watch, 1);
  await writer.write('orders.eu.3', 'carol');
  expect(await watched).toHaveLength(1);
}

async function useStream({ connect }: Entrances): Promise<void> {
  const connection = await connect('consumer');
  const consumer = createRegisters(connection, { timeoutMs: 60_000 });
  const all = ['orders.eu.1', 'orders.eu.2', 'orders.eu.3'];
  expect(await namesIn(consumer.decisions({ pattern: 'orders.eu.>' }), 3)).toEqual(all);
  expect(await namesIn(consumer.decisions({ pattern: 'orders.eu.>', durable: 'billing' }), 3)).toEqual(all);
  const billing = consumer.decisions({ pattern: 'orders.eu.>', durable: 'billing', unacknowledgedMax: 1 });
  let hasRefused = false;
  for await (const { nak } of billing) {
    if (hasRefused) void billing.drain();
    else nak({ delayMs: 1 });
    hasRefused = true;
  }
  await billing.drain();
  const mirror = await consumer.mirror('orders.eu.>');
  expect([await mirror.read('orders.eu.1'), await mirror.read('orders.eu.9')]).toEqual(['alice', undefined]);

  const { consumers } = await connection.jetstreamManager();
  const shipping = { durable_name: 'shipping', filter_subject: 'register.decided.orders.eu.2' };
  await consumers.add('register_decided', { ...shipping, ack_policy: AckPolicy.Explicit });
  const decision = await (await connection.jetstream().consumers.get('register_decided', 'shipping')).next();
  expect([decision?.json(), await decision?.ackAck()]).toEqual(['bob', true]);
}

async function useCommands({ connect, operate, admin }: Entrances): Promise<void> {
  expect(await operate('stele list')).toContain('orders.eu.2');
  expect(await operate('stele watch orders.eu.2 --from start')).toContain('bob');
  expect(await operate(`stele export orders.eu.2 | sed s/orders.eu/users/ | ${admin} import -`)).toMatch(/\b1\b/);
  expect(await operate('stele read users.2')).toContain('bob');
  expect(await operate('stele members verify')).toMatch(/^agree/m);
  expect(await operate('stele retire users.2 --yes')).toMatch(/covers 1 register.*^retired/ms);
  await until(() => operate('stele retired')).toMatch(/^users\.2 +all +\d{4}-/m);
  const deletion = await (await connect('admin')).request('$JS.API.STREAM.DELETE.register_decided', '', {
    timeout: 30_000,
  });
  expect(deletion.json()).toMatchObject({ success: true });
}

/** Returns the names of the first items, in order. */
async function namesIn(items: AsyncIterable<object>, count: number): Promise<unknown[]> {
  const names: unknown[] = [];
  for await (const item of items) if ('name' in item && names.push(item.name) === count) break;
  return names.toSorted();
}
