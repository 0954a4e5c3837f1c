import { connect as connectCore } from '@nats-io/transport-node';
import { connect, type NatsConnection } from 'nats';
import { describe, expect, test, vi } from 'vitest';
import { QueueWeight, WEIGHTS } from '../../../src/node/nats/queue-weight.ts';
import { startRegisterService } from '../../../src/node/nats/service/service.ts';
import { connectTo } from '../../support/connect.ts';
import { LASTING } from '../../support/embedding.ts';
import { FakeMember } from '../../support/fake-member.ts';
import { freePort, natsServer } from '../../support/host.ts';
import { undo } from '../../support/undo.ts';

/** Those of the services protocol, the status, and the four forms of a read. */
const OF_READER = 9 + 1 + 4;
const OF_WRITES = 3;
const EXTRA_READS = 3 * (WEIGHTS.read - 1) + (WEIGHTS.passedRead - 1);
const EXTRA_WRITES = OF_WRITES * (WEIGHTS.write - 1);

describe.each([
  ['nats', (servers: string) => connect({ servers, ...LASTING })],
  ['@nats-io', async (servers: string) => (await connectCore({ servers, reconnectTimeWait: 50 })) as unknown],
])('on a connection of %s', (_, connectHost) => {
  /** Starts a service that takes reads, on a server with a limit of subscriptions. */
  async function start(limit = 0) {
    const monitor = `127.0.0.1:${await freePort()}`;
    const configOf = (most: number) => `http: "${monitor}"\nmax_subscriptions: ${most}`;
    let server = await natsServer(configOf(limit));
    const connection = (await connectHost(server.url)) as NatsConnection;
    undo.add(() => connection.close());
    const onFailure = vi.fn();
    const queueWeight = new QueueWeight(connection, onFailure);
    undo.add(() => queueWeight.stop());
    const member = new FakeMember();
    const options = { member, settings: { valueBytesMax: 100 }, newOpId: () => 'op', version: '1.2.3' };
    const service = await startRegisterService({ ...options, connection, queueWeight, onFailure });
    service.takeWrites(false);
    service.open();
    const client = await connectTo(server.url, LASTING);
    const held = async () => {
      await connection.flush();
      const { connections } = (await (await fetch(`http://${monitor}/connz`)).json()) as {
        connections: { cid: number; subscriptions: number }[];
      };
      return connections.find(({ cid }) => cid === connection.info?.client_id)?.subscriptions;
    };
    const restart = async (most: number) => {
      await server.kill();
      server = await natsServer(configOf(most), server.port);
    };
    const write = async (name: string) =>
      (await client.request(`register.write.${name}`, 'v', { timeout: 30_000 })).headers?.get('Register-Outcome');
    return { connection, queueWeight, service, client, onFailure, held, restart, write };
  }

  test('only the endpoints that are on get weight, and each is shown once', async () => {
    const { queueWeight, service, client, held } = await start();
    await expect.poll(held).toBe(OF_READER);
    const endpoints = async () => (await client.request('$SRV.INFO.register')).json<{ endpoints: [] }>().endpoints;
    const before = await endpoints();
    queueWeight.set(true);
    await expect.poll(held).toBe(OF_READER + EXTRA_READS);
    service.takeWrites(true);
    await expect.poll(held).toBe(OF_READER + EXTRA_READS + OF_WRITES + EXTRA_WRITES);
    expect(await endpoints()).toEqual(before);
    service.takeReads(false);
    await expect.poll(held).toBe(OF_READER - 4 + OF_WRITES + EXTRA_WRITES);
    await service.stop();
    expect(await held()).toBe(0);
  });

  test('each request is handled once, while the weight comes and goes', async () => {
    const { queueWeight, service, client, held, write } = await start();
    service.takeWrites(true);
    await held();
    const outcomes: Promise<string | undefined>[] = [];
    for (let turn = 0; turn < 20; turn += 1) {
      queueWeight.set(turn % 2 === 0);
      for (let count = 0; count < 20; count += 1) outcomes.push(write(`a.${outcomes.length}`));
      await client.flush();
    }
    expect(new Set(await Promise.all(outcomes))).toEqual(new Set(['won']));
    const { endpoints } = (await client.request('$SRV.STATS.register')).json<{ endpoints: object[] }>();
    expect(endpoints).toContainEqual(expect.objectContaining({ name: 'write', num_requests: 400 }));
    await expect.poll(held).toBe(OF_READER + OF_WRITES);
  });

  test('if NATS refuses an extra subscription, all of them go until the weight is wanted again', async () => {
    const { queueWeight, service, onFailure, held, write } = await start(OF_READER + EXTRA_READS + 10);
    service.takeWrites(true);
    queueWeight.set(true);
    await held();
    await expect.poll(held).toBe(OF_READER + OF_WRITES);
    expect(await write('a')).toBe('won');
    service.takeWrites(false);
    queueWeight.set(true);
    expect(await held()).toBe(OF_READER);
    queueWeight.set(false);
    queueWeight.set(true);
    await expect.poll(held).toBe(OF_READER + EXTRA_READS);
    expect(onFailure).not.toHaveBeenCalled();
  });

  test('later subscriptions of the member and of its host get the place of the extra ones', async () => {
    const full = OF_READER + 1 + EXTRA_READS;
    const { connection, queueWeight, service, client, held, write } = await start(full);
    const [early, late] = [vi.fn(), vi.fn()];
    connection.subscribe('host.early', { callback: early });
    queueWeight.set(true);
    await expect.poll(held).toBe(full);
    connection.subscribe('host.late', { callback: late });
    service.takeWrites(true);
    await expect.poll(held).toBe(OF_READER + 2 + OF_WRITES);
    for (const subject of ['host.early', 'host.late']) client.publish(subject);
    expect(await write('a')).toBe('won');
    expect([early.mock.calls.length, late.mock.calls.length]).toEqual([1, 1]);
  });

  test('after a reconnect the weight is back, unless the new server has no room for it', async () => {
    const { connection, queueWeight, client, held, restart } = await start();
    queueWeight.set(true);
    await expect.poll(held).toBe(OF_READER + EXTRA_READS);
    connection.subscribe('host', { callback: (_error, request) => void request.respond('here') });
    await restart(0);
    await expect.poll(held).toBe(OF_READER + 1 + EXTRA_READS);
    await restart(OF_READER + 5);
    await expect.poll(async () => (await client.request('host')).string()).toBe('here');
    await expect.poll(held).toBe(OF_READER + 1);
  });
});
