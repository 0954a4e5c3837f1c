import { once } from 'node:events';
import { connect } from 'node:net';
import type { Stele } from '../harness/systems/stele.ts';

const CLIENTS = 4;
/** The answers to one client are twice as much as a NATS server keeps for it. */
const READS = 2_000;
const VALUE_BYTES = 65_536;

/**
 * Connects clients that ask for a large value again and again, and never read an answer.
 * @returns ends their connections.
 */
export async function deafClients({ connection, load }: Stele): Promise<() => void> {
  await connection.request('register.write.large', Buffer.alloc(VALUE_BYTES, 'x'), { timeout: 5_000 });
  const sockets = await Promise.all(
    Array.from({ length: CLIENTS }, async (_, at) => {
      const [host, port] = (load.servers[at % load.servers.length] ?? '').split(':');
      const socket = connect({ host, port: Number(port) });
      // The server cuts it off, which is what it is for.
      socket.on('error', () => undefined).pause();
      await once(socket, 'connect');
      const read = `PUB register.read.large deaf.${at} 0\r\n\r\n`;
      socket.write(`CONNECT {"verbose":false,"headers":true}\r\nSUB deaf.${at} 1\r\n${read.repeat(READS)}`);
      return socket;
    }),
  );
  return () => {
    for (const socket of sockets) socket.destroy();
  };
}
