import { setTimeout as sleep } from 'node:timers/promises';
import { connect as connectCore } from '@nats-io/transport-node';
import { type ConnectionOptions, connect, type NatsConnection } from 'nats';
import { beforeEach, describe, expect, test } from 'vitest';
import { Keepalive, type Pingable } from '../../../src/common/nats-libraries/keepalive.ts';
import { type NatsServer, startNatsServer } from '../../support/nats-server.ts';
import { undo } from '../../support/undo.ts';
import { openWire, type Wire } from '../../support/wire.ts';

/** Longer than a silence that ends a connection. */
const LONG_MS = 8_000;

let first: NatsServer;
let second: NatsServer;
beforeEach(async () => {
  first = await startNatsServer();
  undo.add(() => first.stop());
  second = await startNatsServer();
  undo.add(() => second.stop());
});

/** Connects over a wire to the first server, and then, if that is gone, to the second one. */
async function connected(wire: Wire, options: ConnectionOptions = {}): Promise<NatsConnection> {
  const servers = [wire.url, second.url];
  const connection = await connect({ servers, noRandomize: true, maxReconnectAttempts: -1, timeout: 500, ...options });
  undo.add(() => connection.close());
  return connection;
}

async function untilBack(connection: Pick<Pingable, 'status'>): Promise<void> {
  for await (const { type } of connection.status()) if (type === 'reconnect') return;
}

describe('a server that falls silent without closing anything', () => {
  test('is given up for another one, also while much waits to be sent to it', async () => {
    const wire = await openWire(first.port);
    const connection = await connected(wire);
    const told: boolean[] = [];
    Keepalive.of(connection).watch({ onSilent: (isDropped) => told.push(isDropped) });
    const back = untilBack(connection);
    wire.hold();
    for (let sent = 0; sent < 40; sent += 1) connection.publish('a', new Uint8Array(1_000_000));
    await back;
    expect(connection.getServer()).toBe(`127.0.0.1:${second.port}`);
    expect(told).toEqual([true]);
    expect(Keepalive.of(connection).isSilent).toBe(false);
  });

  test('is given up no later because a backlog begins meanwhile', async () => {
    const wire = await openWire(first.port);
    const connection = await connected(wire);
    wire.hold();
    // Each tick asks for the statistics once.
    const stats = connection.stats.bind(connection);
    let ticks = 0;
    connection.stats = () => {
      ticks += 1;
      if (ticks === 3) for (let sent = 0; sent < 40; sent += 1) connection.publish('a', new Uint8Array(1_000_000));
      return stats();
    };
    await new Promise((onSilent) => Keepalive.of(connection).watch({ onSilent }));
    expect(ticks).toBe(6);
  });

  test('is given up though those who wait pause between their tries', async () => {
    const wire = await openWire(first.port);
    const connection = await connected(wire);
    let isBack = false;
    void untilBack(connection).then(() => {
      isBack = true;
    });
    wire.hold();
    // Each pause begins before a tick and ends after it.
    for (let tries = 0; tries < 4 && !isBack; tries += 1) {
      const unwatch = Keepalive.of(connection).watch();
      await sleep(2_950);
      unwatch();
      await sleep(200);
    }
    expect(connection.getServer()).toBe(`127.0.0.1:${second.port}`);
  });

  test('is given up over a connection of nats-core 3 as well', async () => {
    const wire = await openWire(first.port);
    const servers = [wire.url, second.url];
    const connection = await connectCore({ servers, noRandomize: true, timeout: 500 });
    undo.add(() => connection.close());
    Keepalive.of(connection).watch();
    const back = untilBack(connection);
    wire.hold();
    await back;
    expect(connection.getServer()).toBe(`127.0.0.1:${second.port}`);
  });

  test('is told of where nothing can end the connection, and again once it is heard', async () => {
    const wire = await openWire(first.port);
    const connection = await connected(wire);
    const bare: Pingable = {
      flush: () => connection.flush(),
      status: () => connection.status(),
      closed: () => connection.closed(),
    };
    const told: unknown[] = [];
    const heard = new Promise<void>((resolve) => {
      Keepalive.of(bare).watch({ onSilent: (isDropped) => told.push(isDropped), onHeard: resolve });
    });
    wire.hold();
    await expect.poll(() => told, { timeout: 20_000 }).toEqual([false]);
    expect(Keepalive.of(bare).isSilent).toBe(true);
    wire.heal();
    await heard;
    expect(Keepalive.of(bare).isSilent).toBe(false);
    expect(told).toEqual([false]);
  });
});

describe('a connection is kept', () => {
  test('once its server is back, though tries that were given up meanwhile still succeed then', async () => {
    const server = await startNatsServer({ config: 'ping_interval: "1s", ping_max: 2' });
    undo.add(() => server.stop());
    const wire = await openWire(server.port);
    const connection = await connect({
      servers: wire.url,
      maxReconnectAttempts: -1,
      timeout: 500,
      reconnectTimeWait: 100,
    });
    undo.add(() => connection.close());
    Keepalive.of(connection).watch();
    const back = untilBack(connection);
    wire.hold();
    await expect.poll(() => wire.connections, { timeout: 20_000 }).toBeGreaterThan(3);
    wire.heal();
    await back;
    const made = wire.connections;
    // The server closes those of which it hears nothing after three seconds.
    await sleep(LONG_MS);
    expect(wire.connections).toBe(made);
  });

  test('that is slow, or whose process is busy or frozen for long', async () => {
    const wire = await openWire(first.port);
    wire.set({ delayMs: 600 });
    const connection = await connected(wire, { timeout: 10_000 });
    Keepalive.of(connection).watch();
    await sleep(LONG_MS);
    const endMs = performance.now() + LONG_MS;
    while (performance.now() < endMs);
    await sleep(2_000);
    expect(wire.connections).toBe(1);
    expect(connection.getServer()).toBe(`127.0.0.1:${wire.port}`);
  });

  test('while a large message arrives slowly', async () => {
    const wire = await openWire(first.port);
    wire.set({ bytesPerSecond: 100_000 });
    const connection = await connected(wire);
    Keepalive.of(connection).watch();
    const subscription = connection.subscribe('a', { max: 1 });
    await connection.flush();
    const publisher = await connect({ servers: first.url });
    undo.add(() => publisher.close());
    publisher.publish('a', new Uint8Array(900_000));
    for await (const { data } of subscription) expect(data).toHaveLength(900_000);
    expect(wire.connections).toBe(1);
  });

  test('while much leaves slowly', async () => {
    const wire = await openWire(first.port);
    wire.set({ bytesPerSecond: 5_000_000 });
    const connection = await connected(wire);
    Keepalive.of(connection).watch();
    for (let sent = 0; sent < 50; sent += 1) {
      connection.publish('a', new Uint8Array(1_000_000));
      await sleep(1);
    }
    await connection.flush();
    expect(wire.connections).toBe(1);
  });

  test('without a question where nobody waits for messages', async () => {
    const wire = await openWire(first.port);
    const connection = await connected(wire);
    Keepalive.of(connection).watch()();
    wire.hold();
    await sleep(LONG_MS);
    expect(wire.connections).toBe(1);
    expect(Keepalive.of(connection).isSilent).toBe(false);
  });
});
