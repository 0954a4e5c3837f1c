import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { expect, test } from 'vitest';
import { routed } from '../../bench/harness/systems/nats-cluster.ts';
import { startNatsServer } from '../support/nats-server.ts';
import { undo } from '../support/undo.ts';

test('a look at servers of which one is not up leaves no connection that would keep the benchmark alive', async () => {
  const server = await startNatsServer();
  undo.add(() => server.stop());
  let closed = 0;
  const up = createServer((socket) => {
    const onward = connect(server.port, '127.0.0.1').on('error', () => undefined);
    socket
      .on('error', () => undefined)
      .pipe(onward)
      .pipe(socket);
    socket.on('close', () => {
      closed += 1;
    });
  });
  const down = createServer((socket) => socket.destroy());
  const addresses: string[] = [];
  for (const listener of [up, down]) {
    await once(listener.listen(0, '127.0.0.1'), 'listening');
    undo.add(() => listener.close());
    addresses.push(`127.0.0.1:${(listener.address() as AddressInfo).port}`);
  }
  await expect(routed(addresses)).rejects.toThrow();
  await expect.poll(() => closed).toBe(1);
});
