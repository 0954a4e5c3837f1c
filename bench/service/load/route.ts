import { fork } from 'node:child_process';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { fileURLToPath } from 'node:url';
import type { Store } from './store.ts';

/** `listener` is bare `node:http`, and `endpoint` a handler of the Fetch standard. */
export type Framework = 'fastify' | 'express' | 'hono' | 'listener' | 'endpoint';

export interface RouteOptions {
  readonly system: string;
  readonly servers: readonly string[];
  readonly library?: string;
  readonly bucket?: string;
  readonly keep?: string;
  /** Fastify unless given. */
  readonly framework?: Framework;
}

export interface Route extends Store {
  /** Sends a first request, and checks that the response repeats its key and its note. */
  post(key: string, note?: string): Promise<void>;
}

const SERVICE = fileURLToPath(new URL('./route-service.ts', import.meta.url));
const HEAD = 'POST /payments HTTP/1.1\r\nHost: shop\r\nContent-Type: application/json';
const LAST_CHUNK = '\r\n0\r\n\r\n';

/** Starts a service in a process of its own. Each `create` is a first request, with the name as its key. */
export async function connectRoute(options: RouteOptions): Promise<Route> {
  const service = fork(SERVICE, [JSON.stringify(options)], { execArgv: ['--import', import.meta.resolve('tsx')] });
  const ended = once(service, 'exit').then(() => Promise.reject(new Error('The service has ended.')));
  const port = Number((await Promise.race([once(service, 'message'), ended]))[0]);
  const idle: Socket[] = [];
  const post = async (key: string, note?: string) => {
    const socket = idle.pop() ?? connect({ host: '127.0.0.1', port, noDelay: true }).setEncoding('latin1');
    const response = await send(socket, key, JSON.stringify({ amount: 20, currency: 'EUR', note }));
    idle.push(socket);
    const isFirst = response.startsWith('HTTP/1.1 200') && !response.includes('idempotent-replayed');
    if (!isFirst || !response.includes(JSON.stringify({ note, receipt: key })))
      throw new Error(`The key ${key} got ${response}`);
  };
  return {
    pid: service.pid,
    post,
    create: (key) => post(key),
    read: () => Promise.reject(new Error('The route has no reads.')),
    close() {
      for (const socket of idle) socket.destroy();
      if (service.connected) service.disconnect();
    },
  };
}

/** Sends a request on a bare socket: the client of `node:http` would take as much processor time as the service. */
function send(socket: Socket, key: string, body: string): Promise<string> {
  return new Promise((resolve, reject) => {
    let response = '';
    const onClose = () => reject(new Error(`The connection of the key ${key} was closed.`));
    const onData = (text: string) => {
      response += text;
      if (!response.endsWith('}') && !response.endsWith(LAST_CHUNK)) return;
      socket.off('data', onData).off('error', reject).off('close', onClose);
      resolve(response);
    };
    socket.on('data', onData).on('error', reject).on('close', onClose);
    socket.write(`${HEAD}\r\nContent-Length: ${body.length}\r\nIdempotency-Key: ${key}\r\n\r\n${body}`);
  });
}
