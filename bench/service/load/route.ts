import { fork } from 'node:child_process';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { fileURLToPath } from 'node:url';
import type { Store } from './store.ts';

export interface RouteOptions {
  readonly system: string;
  readonly servers: readonly string[];
  readonly library?: string;
  readonly bucket?: string;
  readonly keep?: string;
}

const SERVICE = fileURLToPath(new URL('./route-service.ts', import.meta.url));
const BODY = '{"amount":20,"currency":"EUR"}';
const HEAD = `POST /payments HTTP/1.1\r\nHost: shop\r\nContent-Type: application/json\r\nContent-Length: ${BODY.length}`;

/** Starts a Fastify service in a process of its own. Each `create` is a first request, with the name as its key. */
export async function connectRoute(options: RouteOptions): Promise<Store & { heapBytes(): Promise<number> }> {
  const service = fork(SERVICE, [JSON.stringify(options)], {
    execArgv: ['--expose-gc', '--import', import.meta.resolve('tsx')],
  });
  const ended = once(service, 'exit').then(() => Promise.reject(new Error('The Fastify service has ended.')));
  const told = async () => Number((await Promise.race([once(service, 'message'), ended]))[0]);
  const port = await told();
  const idle: Socket[] = [];
  return {
    pid: service.pid,
    async create(key) {
      const socket = idle.pop() ?? connect({ host: '127.0.0.1', port, noDelay: true }).setEncoding('latin1');
      const response = await post(socket, key);
      idle.push(socket);
      const isFirst = response.startsWith('HTTP/1.1 200') && !response.includes('idempotent-replayed');
      if (!isFirst || !response.endsWith(`{"receipt":"${key}"}`)) throw new Error(`The key ${key} got ${response}`);
    },
    read: () => Promise.reject(new Error('The route has no reads.')),
    heapBytes() {
      service.send('heap');
      return told();
    },
    close() {
      for (const socket of idle) socket.destroy();
      if (service.connected) service.disconnect();
    },
  };
}

/** Sends a request on a bare socket: the client of `node:http` would take as much processor time as the service. */
function post(socket: Socket, key: string): Promise<string> {
  return new Promise((resolve, reject) => {
    let response = '';
    const onClose = () => reject(new Error(`The connection of the key ${key} was closed.`));
    const onData = (text: string) => {
      response += text;
      if (!response.endsWith('}')) return;
      socket.off('data', onData).off('error', reject).off('close', onClose);
      resolve(response);
    };
    socket.on('data', onData).on('error', reject).on('close', onClose);
    socket.write(`${HEAD}\r\nIdempotency-Key: ${key}\r\n\r\n${BODY}`);
  });
}
