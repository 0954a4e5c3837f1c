import { once } from 'node:events';
import { createConnection } from 'node:net';
import { connect, type NatsConnection } from 'nats';
import { expect, test } from 'vitest';
import { isTooOldForRegions } from '../../../src/common/contract/routing.ts';
import { regionOf } from '../../../src/node/nats/connection.ts';
import { connectTo } from '../../support/connect.ts';
import { CAN_FIND_DIALER } from '../../support/dialer.ts';
import { REGIONS, type Region } from '../../support/gateways.ts';
import { freePort, natsServer } from '../../support/host.ts';
import { startLeafRegions } from '../../support/leaf-regions.ts';
import { startNatsServer } from '../../support/nats-server.ts';
import { startPlainRegions } from '../../support/plain-regions.ts';
import { undo } from '../../support/undo.ts';

/* Checks on real servers what docs/REGIONS.md and the simulated NATS assume of routing. */

/** A fair choice between two subscribers misses one of them once in 2^63 runs. */
const REQUESTS = 64;

/** Sends requests, and returns the distinct answers and errors. */
async function answersTo(client: NatsConnection, subject: string, timeout = 30_000): Promise<string[]> {
  const ask = () =>
    client.request(subject, '', { timeout }).then(
      (reply) => reply.string(),
      ({ code }) => code,
    );
  return [...new Set<string>(await Promise.all(Array.from({ length: REQUESTS }, ask)))].sort();
}

/** Returns the regions whose subscribers in one queue group get a message from the west, which the east also overhears. */
async function receiversAmong({ east, west }: Record<Region, NatsConnection>): Promise<string[]> {
  const receivers = new Set<string>();
  const far = east.subscribe('job', { queue: 'q', callback: () => undefined });
  const overheard = new Set<string>();
  east.subscribe('job', { callback: (_, message) => void overheard.add(message.string()) });
  const publishUntil = (payload: string, hasArrived: () => boolean) => {
    const attempt = () => {
      west.publish('job', payload);
      return hasArrived();
    };
    return expect.poll(attempt).toBe(true);
  };
  await publishUntil('first', () => far.getReceived() > 0 && overheard.has('first'));
  west.subscribe('job', { queue: 'q', callback: () => void receivers.add('west') });
  await publishUntil('between', () => overheard.has('between'));
  const before = far.getReceived();
  for (let sent = 0; sent < REQUESTS; sent += 1) west.publish('job');
  await publishUntil('last', () => overheard.has('last'));
  await west.flush();
  if (far.getReceived() > before) receivers.add('east');
  return [...receivers].sort();
}

const isOld = ({ info }: NatsConnection) => isTooOldForRegions(info?.version ?? '');

test.skipIf(!CAN_FIND_DIALER)(
  'gateways give a request to one subscriber, a near one if they can (needs Linux)',
  async () => {
    const { clients, gateways } = await startPlainRegions();
    const serve = (region: Region, subject: string) =>
      clients[region].subscribe(subject, { queue: 'q', callback: (_, request) => void request.respond(region) });
    const untilAnswered = (from: Region, subject: string, answer: string) =>
      expect.poll(() => answersTo(clients[from], subject, 2_000)).toEqual([answer]);

    // `info.cluster` names the region.
    expect(REGIONS.map((region) => clients[region].info?.cluster)).toEqual(REGIONS);

    // A queue group without a subscriber in the publisher's region gives the message to another region.
    serve('east', 'work');
    serve('north', 'north');
    await untilAnswered('west', 'work', 'east');
    await untilAnswered('north', 'work', 'east');

    // It prefers a subscriber in the publisher's region, for as long as there is one.
    const near = serve('west', 'work');
    expect(await answersTo(clients.west, 'work')).toEqual(['west']);
    expect(await answersTo(clients.east, 'work')).toEqual(['east']);
    near.unsubscribe();
    expect(await answersTo(clients.west, 'work')).toEqual(['east']);

    expect(await receiversAmong(clients)).toEqual(['west']);

    // Nothing is routed through a third region. The wires are the only way, also after the servers have dialed again.
    const cut = gateways.between('east', 'west');
    const dialed = cut.map(({ connections }) => connections);
    for (const wire of cut) wire.cut();
    await expect.poll(() => cut.every(({ connections }, index) => connections > (dialed[index] ?? 0) + 1)).toBe(true);
    await untilAnswered('west', 'north', 'north');
    await untilAnswered('north', 'work', 'east');
    expect(await answersTo(clients.west, 'work')).toEqual(['503']);
    gateways.heal();
    await untilAnswered('west', 'work', 'east');
  },
);

test('leaf nodes give a request to the near subscriber, old hubs to a far one too, and all need their hub', async () => {
  const { clients, sharedHub } = await startLeafRegions();
  expect(REGIONS.map((region) => regionOf(clients[region]))).toEqual(REGIONS);
  expect(await receiversAmong(clients)).toEqual(isOld(clients.west) ? ['east', 'west'] : ['west']);
  await sharedHub.kill();
  await expect.poll(() => answersTo(clients.west, 'north', 2_000)).toEqual(['503']);
});

test('servers of a cluster without a name each make one up, which is no region', async () => {
  const start = async () => connectTo((await natsServer('cluster { listen: "127.0.0.1:-1", no_advertise: true }')).url);
  const clients = await Promise.all(REGIONS.map(start));
  expect(new Set(clients.map(({ info }) => info?.cluster)).size).toBe(3);
  // About one random name in a thousand looks like words.
  expect(clients.flatMap((client) => regionOf(client) ?? []).length).toBeLessThan(2);
});

test('a frozen subscriber is dropped after two pings, but not by 2.9.10 while messages go to it', async () => {
  const server = await natsServer('ping_interval: "1s"\nping_max: 2');
  const client = await connectTo(server.url);
  const frozen = createConnection(server.port, '127.0.0.1').setEncoding('latin1');
  undo.add(() => frozen.destroy());
  let heard = '';
  frozen.on('error', () => undefined).on('data', (text) => (heard += text));
  frozen.write('CONNECT {"verbose":false}\r\nSUB job q 1\r\n');
  while (!heard.includes('PING')) await once(frozen, 'data');
  frozen.write('PONG\r\n');
  heard = '';
  const traffic = setInterval(() => client.publish('job'), 20);
  undo.add(() => clearInterval(traffic));
  if (client.info?.version === '2.9.10') {
    // These take five intervals of pings.
    await expect.poll(() => heard.match(/MSG/g)?.length).toBeGreaterThan(250);
    expect(frozen.closed).toBe(false);
    clearInterval(traffic);
  }
  await expect.poll(() => frozen.closed).toBe(true);
  expect(heard.match(/PING|Stale/g)).toEqual(['PING', 'PING', 'Stale']);
});

test('a client that a reload has turned away is reachable again, on 2.9.10 only after a restart', async () => {
  const ports = [await freePort(), await freePort()];
  const configOf = (index: number, password = 'right') => `
    no_auth_user: anyone
    authorization { users: [{ user: anyone, password: anyone }, { user: member, password: ${password} }] }
    cluster { name: one, listen: "127.0.0.1:${ports[index]}", routes: ["nats://127.0.0.1:${ports[1 - index]}"] }`;
  const start = async (index: number) => {
    const server = await startNatsServer({ config: configOf(index) });
    undo.add(() => server.stop());
    return server;
  };
  const server = await start(0);
  const client = await connectTo((await start(1)).url);
  /** Subscriptions spread in order, so an answer on a fresh subject shows that the first one has had its time. */
  const answersThrough = async (servers: string, fresh: string) => {
    const member = await connect({ servers, user: 'member', pass: 'right', reconnect: false });
    undo.add(() => member.close());
    for (const subject of ['job', fresh])
      member.subscribe(subject, { callback: (_, asked) => void asked.respond('ok') });
    await expect.poll(() => answersTo(client, fresh, 2_000)).toEqual(['ok']);
    return await answersTo(client, 'job');
  };

  expect(await answersThrough(server.url, 'first')).toEqual(['ok']);
  await server.reload(configOf(0, 'wrong'));
  await server.reload(configOf(0));
  expect(await answersThrough(server.url, 'second')).toEqual([client.info?.version === '2.9.10' ? '503' : 'ok']);
  await server.stop();
  expect(await answersThrough((await start(0)).url, 'third')).toEqual(['ok']);
});
