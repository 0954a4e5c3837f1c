import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { pathToFileURL } from 'node:url';
import { inspect } from 'node:util';
import { connect } from 'nats';
import { CALLER, claimAndKeep } from './by-hand.ts';
import type { Framework, RouteOptions } from './route.ts';
import { PATIENCE_MS } from './store.ts';

/* A service with one idempotent route, behind stele's middleware or with KV by hand. It sends its port to its parent. */

const KEY = 'idempotency-key';
const {
  system,
  servers,
  library,
  bucket,
  keep,
  framework = 'fastify',
} = JSON.parse(process.argv[2] ?? '') as RouteOptions;
const connection = await connect({ servers: [...servers] });
const stele = system === 'stele-route' ? await loadStele() : undefined;
const kv = stele ? undefined : await connection.jetstream({ timeout: PATIENCE_MS }).views.kv(bucket ?? '');
const options = { scope: keep ? 'expiring' : 'payments', callerOf: () => CALLER, keep };

async function loadStele() {
  const root = pathToFileURL(library ?? '');
  const { createRegisters }: typeof import('../../../src/index.ts') = await import(root.href);
  const recipes: typeof import('../../../src/recipes/index.ts') = await import(new URL('recipes/index.js', root).href);
  return { ...recipes, registers: createRegisters(connection, { timeoutMs: PATIENCE_MS }) };
}

function pay(key: unknown, payment: unknown): object | Promise<object> {
  const charge = () => ({ note: (payment as { note?: string }).note, receipt: key });
  return kv ? claimAndKeep(kv, key, payment, charge) : charge();
}

async function serveFetch(fetch: (request: Request) => Response | Promise<Response>): Promise<Server> {
  const { getRequestListener } = await import('@hono/node-server');
  const errorHandler = (error: unknown) => new Response(JSON.stringify({ error: inspect(error) }), { status: 500 });
  return createServer(getRequestListener((request) => fetch(request), { errorHandler }));
}

const SERVERS: Record<Framework, () => Promise<Server>> = {
  async fastify() {
    const app = (await import('fastify')).default();
    if (stele) await app.register(stele.fastifyIdempotency(stele.registers, options));
    app.post('/payments', async ({ headers, body }) => pay(headers[KEY], body));
    await app.ready();
    return app.server;
  },
  async express() {
    const { default: express } = await import('express');
    const app = express().use(express.json());
    if (stele) app.use(stele.expressIdempotency(stele.registers, options));
    app.post('/payments', async ({ headers, body }, response) => response.json(await pay(headers[KEY], body)));
    return createServer(app);
  },
  async hono() {
    const app = new (await import('hono')).Hono();
    if (stele) app.use(stele.honoIdempotency(stele.registers, options));
    app.post('/payments', async (context) =>
      context.json(await pay(context.req.header(KEY), await context.req.json())),
    );
    return serveFetch(app.fetch);
  },
  async listener() {
    const listener = async (request: IncomingMessage, response: ServerResponse) => {
      const body = JSON.stringify(await pay(request.headers[KEY], await json(request)));
      response.setHeader('content-type', 'application/json').end(body);
    };
    return createServer(stele?.idempotentListener(stele.registers, options, listener) ?? listener);
  },
  endpoint() {
    const handler = async (request: Request) =>
      Response.json(await pay(request.headers.get(KEY), await request.json()));
    return serveFetch(stele?.idempotentEndpoint(stele.registers, options, handler) ?? handler);
  },
};

const server = (await SERVERS[framework]()).listen(0, '127.0.0.1');
// The sockets of the client are idle while the other side has its turn.
server.keepAliveTimeout = 0;
await once(server, 'listening');
process.on('disconnect', () => process.exit());
process.send?.((server.address() as AddressInfo).port);
