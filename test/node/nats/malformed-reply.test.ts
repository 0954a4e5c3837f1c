import * as core from '@nats-io/transport-node';
import * as nats from 'nats';
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { ask } from '../../../src/common/nats-libraries/guarded-callbacks.ts';
import { createRegisters } from '../../../src/index.ts';
import { PATIENT } from '../../support/patient.ts';
import { type ServiceWorld, startServiceWorld } from '../../support/service-world.ts';

/** A name of a header may have no blank, and both libraries throw where they read one. */
const MALFORMED = { encode: () => Buffer.from('NATS/1.0\r\nBad Key: x\r\n\r\n') } as unknown as nats.MsgHdrs;

let world: ServiceWorld;
beforeEach(async () => {
  world = await startServiceWorld();
});
afterEach(() => world.close());

const connectors = {
  nats: () => nats.connect({ servers: world.server.url }),
  'nats-core': () => core.connect({ servers: world.server.url }),
};

test.each(Object.entries(connectors))(
  'over %s, a stranger whose replies have malformed headers keeps no client from the service',
  async (_, connect) => {
    const connection = await connect();
    // It hears of a write before the service does, and answers first.
    const callback = (_: unknown, message: nats.Msg) => void message.respond('', { headers: MALFORMED });
    world.client.subscribe('register.>', { callback });
    await world.client.flush();
    world.member.writeMs = 100;
    const registers = createRegisters(connection, PATIENT);
    expect(await registers.write('a', 1)).toMatchObject({ outcome: 'won' });
    expect(await registers.read('a')).toBe(1);
    await connection.close();
  },
);

test.each([
  [
    'a request that has its inbox for itself',
    (it: nats.NatsConnection) => it.request('x', '', { timeout: 60_000, noMux: true }),
  ],
  [
    'a request for many replies with an inbox of its own',
    async (it: nats.NatsConnection) => {
      const replies = await it.requestMany('x', '', { maxWait: 60_000, noMux: true });
      for await (const _ of replies) throw new Error('this one counts');
      throw new Error('there was none');
    },
  ],
])('%s ends without such a reply, and the connection goes on', async (_, request) => {
  const connection = await nats.connect({ servers: world.server.url });
  world.client.subscribe('x', { callback: (_, message) => void message.respond('', { headers: MALFORMED }) });
  await world.client.flush();
  const failures = vi.fn();
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const ended = ask(connection, () => request(connection), failures).catch(String);
  // The time of the request is up only after the reply has arrived.
  await expect.poll(() => failures).toHaveBeenCalled();
  vi.advanceTimersByTime(60_000);
  expect(await ended).toMatch(/not a valid character|there was none/);
  expect(failures).toHaveBeenCalledOnce();
  await connection.flush();
  await connection.close();
});

test('two copies of the package that take turns on one connection do not pile up their guards', async () => {
  vi.resetModules();
  const other = await import('../../../src/common/nats-libraries/guarded-callbacks.ts');
  expect(other.ask).not.toBe(ask);
  const connection = await connectors.nats();
  onTestFinished(() => connection.close());
  connection.subscribe('x', { callback: (_, message) => void message.respond('here') });
  const request = () => connection.request('x', '', { timeout: 10_000 });
  await request();
  for (let turn = 0; turn < 20_000; turn += 1) for (const guard of [ask, other.ask]) guard(connection, () => undefined);
  expect((await request()).string()).toBe('here');
});
