import { on, once } from 'node:events';
import { type AddressInfo, connect, type Server, type Socket } from 'node:net';

/** More than the ten listeners at which Node warns. */
export const REQUESTS_PER_CONNECTION = 12;

/**
 * Sends requests of HTTP/1 on one connection, each with its own key, and leaves the connection open.
 * @returns the statuses, and a function that lists the listeners and the replaced methods of the server's socket.
 */
export async function sendMany(server: Server, type: string | undefined, body: string, isPipelined: boolean) {
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1').on('error', () => undefined);
  const [socket] = (await once(server, 'connection')) as [Socket];
  const methods = methodsOf(socket);
  const head = `POST /pay HTTP/1.1\r\nHost: shop\r\nX-Visitor: visitor-7\r\n${type ? `Content-Type: ${type}\r\n` : ''}`;
  const unsent = Array.from(
    { length: REQUESTS_PER_CONNECTION },
    (_, key) => `${head}Idempotency-Key: many-${key}\r\nContent-Length: ${body.length}\r\n\r\n${body}`,
  );
  let [received, statuses] = ['', [] as string[]];
  client.write(unsent.splice(0, isPipelined ? unsent.length : 1).join(''));
  for await (const [chunk] of on(client, 'data')) {
    received += chunk;
    statuses = received.match(/(?<=HTTP\/1\.1 )\d{3}/g) ?? [];
    if (statuses.length === REQUESTS_PER_CONNECTION) break;
    if (statuses.length + unsent.length === REQUESTS_PER_CONNECTION) client.write(unsent.shift() ?? '');
  }
  const describe = () => {
    const listeners = socket.eventNames().map((event) => `${socket.listenerCount(event)} for ${String(event)}`);
    const replaced = [...methodsOf(socket)].filter(([name, method]) => methods.get(name) !== method);
    return [...replaced.map(([name]) => `another ${name}`), ...listeners.sort()].join(', ');
  };
  return { statuses: statuses.join(), describe };
}

function methodsOf(socket: Socket): Map<string, unknown> {
  const methods = new Map<string, unknown>();
  for (const name in socket) {
    const value = Reflect.get(socket, name);
    if (typeof value === 'function') methods.set(name, value);
  }
  return methods;
}
