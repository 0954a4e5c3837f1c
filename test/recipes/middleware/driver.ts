import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';

const echo = createServer((peer) => peer.unref().pipe(peer)).unref();
await once(echo.listen(0, '127.0.0.1'), 'listening');

const callbacks: (() => unknown)[] = [];
const socket = connect({ port: (echo.address() as AddressInfo).port, host: '127.0.0.1', noDelay: true }).unref();
socket.on('data', (bytes) => {
  for (const callback of callbacks.splice(0, bytes.length)) callback();
});

/** Calls back from a socket that is older than every request, as the driver of a database does. */
export function fromDriver(callback: () => unknown): void {
  callbacks.push(callback);
  socket.write('?');
}
