import { once } from 'node:events';
import { type AddressInfo, createConnection, createServer, type Server, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { openWire, type Wire } from './wire.ts';

let server: Server;
let wire: Wire;
let near: Socket;
let far: Socket;

beforeEach(async () => {
  server = createServer();
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  wire = await openWire((server.address() as AddressInfo).port);
  const accepted = once(server, 'connection');
  near = createConnection({ host: '127.0.0.1', port: wire.port });
  [far] = (await accepted) as [Socket];
});

afterEach(() => {
  near.destroy();
  server.close();
});

async function heardAt(socket: Socket, wanted: string): Promise<void> {
  let heard = '';
  while (heard !== wanted) heard += String((await once(socket, 'data'))[0]);
}

describe('a wire', () => {
  test('carries what is sent, both ways and in order', async () => {
    const up = heardAt(far, 'abc');
    for (const letter of 'abc') near.write(letter);
    await up;
    far.write('back');
    await heardAt(near, 'back');
  });

  test('that is held one way carries the other, and what was held arrives once it heals', async () => {
    wire.set({ held: true }, {});
    let heard = '';
    far.on('data', (bytes) => {
      heard += bytes;
    });
    near.write('late');
    far.write('in time');
    await heardAt(near, 'in time');
    expect(heard).toBe('');
    wire.heal();
    while (heard !== 'late') await once(far, 'data');
  });

  test('that is held passes on the end of a connection once it heals, after the last bytes', async () => {
    wire.hold();
    const heard = text(far);
    await once(near.end('last'), 'close');
    expect(far.readableEnded).toBe(false);
    wire.heal();
    expect(await heard).toBe('last');
  });

  test('that is narrow carries everything, and no sooner than its rate allows', async () => {
    wire.set({ bytesPerSecond: 5_000_000 });
    const startMs = performance.now();
    near.end('x'.repeat(1_000_000));
    expect(await text(far)).toHaveLength(1_000_000);
    expect(performance.now() - startMs).toBeGreaterThanOrEqual(199);
  });

  test('that is slow keeps the order', async () => {
    wire.set({ delayMs: 40 }, {});
    near.write('first ');
    await new Promise((resolve) => setImmediate(resolve));
    wire.set({}, {});
    near.write('second');
    await heardAt(far, 'first second');
  });

  test('that is cut breaks what was connected, and takes nothing new until it heals', async () => {
    near.on('error', () => undefined);
    wire.cut();
    await once(near, 'close');
    const { port } = wire;
    const refused = createConnection({ host: '127.0.0.1', port });
    refused.on('error', () => undefined);
    await once(refused, 'close');
    wire.heal();
    const accepted = once(server, 'connection');
    near = createConnection({ host: '127.0.0.1', port });
    [far] = (await accepted) as [Socket];
    near.write('again');
    await heardAt(far, 'again');
  });
});
