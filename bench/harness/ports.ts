import { createServer, type Server } from 'node:net';

/** The system may offer a port again as long as its server has not started. */
const handedOut = new Set<number>();

/** Finds free ports that no earlier call has returned. */
export async function freePorts(count: number): Promise<number[]> {
  const ports: number[] = [];
  while (ports.length < count) {
    const listener = await listen();
    const port = portOf(listener);
    await new Promise((resolve) => listener.close(resolve));
    if (!handedOut.has(port)) ports.push(port);
    handedOut.add(port);
  }
  return ports;
}

async function listen(): Promise<Server> {
  const server = createServer();
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(0, '127.0.0.1', resolve);
  });
  return server;
}

function portOf(server: Server): number {
  const address = server.address();
  if (address === null || typeof address === 'string') throw new Error('the system gave no port');
  return address.port;
}
