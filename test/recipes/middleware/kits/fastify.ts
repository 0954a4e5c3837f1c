import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { finished } from 'node:stream/promises';
import compress from '@fastify/compress';
import cookie from '@fastify/cookie';
import cors from '@fastify/cors';
import etag from '@fastify/etag';
import formbody from '@fastify/formbody';
import multipart from '@fastify/multipart';
import session from '@fastify/session';
import fastify, { type FastifyInstance, type FastifyReply, type FastifyRequest } from 'fastify';
import { fromDriver } from '../driver.ts';
import { inTurn } from '../mutex.ts';
import { TIMEOUT_MS } from '../timers.ts';
import { ORDER } from './connect-parts.ts';
import {
  awaitPool,
  type Copy,
  deadlinesOf,
  type Ending,
  fail,
  fromPool,
  innerOf,
  isMountedTwice,
  type Kit,
  named,
  type Part,
  stackOf,
} from './kit.ts';
import { rowsOf, watch } from './watching.ts';

const visitorOf = (request?: FastifyRequest) => `${request?.headers['x-visitor']}`;

/** What handlers and hooks leave for each other. */
const commits = new WeakMap<FastifyRequest, () => void>();
const receipts = new WeakMap<FastifyRequest, string>();
const answers = new WeakMap<FastifyRequest, (status: number) => unknown>();
const replies = new WeakSet<FastifyReply>();

/** Hooks run for each request wherever they were registered, so they all count as earlier. */
const plugins: Record<string, (app: FastifyInstance) => unknown> = {
  session: (app) =>
    app.register(session, {
      cookieName: 'visitor',
      secret: 's'.repeat(32),
      cookie: { secure: false },
      idGenerator: visitorOf,
    }),
  cookie: (app) => app.addHook('onRequest', async (request, reply) => void reply.setCookie('seen', visitorOf(request))),
  cors: (app) => app.register(cors, { origin: true }),
  'request id: onRequest': (app) =>
    app.addHook(
      'onRequest',
      async (request, reply) => void reply.headers({ 'X-Id': visitorOf(request), 'X-Default': '1' }),
    ),
  'request id: onSend': (app) =>
    app.addHook('onSend', async (request, reply) => void reply.header('X-Id', visitorOf(request))),
  envelope: (app) =>
    app.addHook('onSend', async (request, _, payload) =>
      typeof payload === 'string' ? `${visitorOf(request)}: ${payload}` : payload,
    ),
  commit: (app) =>
    app.addHook('onSend', async (request) => {
      const commit = commits.get(request);
      commits.delete(request);
      commit?.();
    }),
  location: (app) =>
    app.addHook('onSend', async (request, reply) => void reply.header('Location', `/${receipts.get(request)}`)),
  'state by reply': (app) => app.addHook('onRequest', async (_, reply) => void replies.add(reply)),
  serialization: (app) => app.addHook('preSerialization', async (_request, _reply, data) => ({ data })),
  shutdown: (app) =>
    app.addHook(
      'onRequest',
      async ({ raw }, reply) => void (raw.httpVersionMajor === 1 && reply.header('Connection', 'close')),
    ),
  etag: (app) => app.register(etag),
  compression: (app) => app.register(compress, { threshold: 0 }),
  'timeout: handlerTimeout': (app) =>
    app.addHook('onRoute', (route) => void Object.assign(route, { handlerTimeout: TIMEOUT_MS })),
  ...deadlinesOf(
    (status) => (app: FastifyInstance) =>
      app.addHook('preHandler', async (_, reply) => {
        setTimeout(async () => reply.sent || reply.code(status).header('X-Late', 'visitor').send('late'), TIMEOUT_MS);
      }),
  ),
  parser: (app) => app.register(formbody),
  'uploads: streams': (app) => app.register(multipart),
  'uploads: parts': (app) => app.register(multipart, { attachFieldsToBody: true }),
  'uploads: values': (app) => app.register(multipart, { attachFieldsToBody: 'keyValues' }),
  validator: (app) =>
    app.addHook('preValidation', async (request) => {
      if (request.headers['content-type'] === 'application/json') request.body = ORDER.parse(request.body);
    }),
};
const parts: Record<string, Part<(typeof plugins)[string]>> = Object.fromEntries(
  Object.entries(plugins).map(([name, plugin]) => [name, { make: () => plugin }]),
);

const endings: Record<
  string,
  Ending<(reply: FastifyReply, receipt: string, copy: Copy, signal: AbortSignal) => unknown>
> = {
  'an object': { end: (_, receipt) => ({ receipt }) },
  text: { end: (_, receipt) => receipt },
  bytes: { end: (_, receipt) => Buffer.from(receipt) },
  'a stream': { end: (_, receipt) => Readable.from([receipt, '!']) },
  'a web stream': { end: (_, receipt) => new Blob([receipt]).stream() },
  'a Response': { end: (_, receipt) => new Response(receipt, { status: 202, headers: { 'X-Own': '2' } }) },
  send: { end: (reply, receipt) => reply.code(202).setCookie('a', '1').send({ receipt }) },
  'unless answered': { end: (reply, receipt) => (reply.sent ? reply : reply.send(receipt)) },
  'only a status': { end: (reply) => void reply.code(204) },
  nothing: { end: () => undefined },
  redirect: { end: (reply) => reply.redirect('/receipts/1', 303) },
  hijack: { end: (reply, receipt) => void reply.hijack().raw.writeHead(202, { 'X-Own': '2' }).end(receipt) },
  'the response of Node': { end: (reply, receipt) => void reply.raw.end(receipt) },
  callNotFound: { end: (reply) => reply.callNotFound() },
  'from a pool': {
    returnsEarly: true,
    usesPool: true,
    end(reply, receipt) {
      fromPool(() => reply.send({ receipt }));
      return reply;
    },
  },
  'a 502 from a pool': {
    returnsEarly: true,
    usesPool: true,
    end(reply) {
      fromPool(() => reply.code(502).send('no bank'));
      return reply;
    },
  },
  'a 502 from a pool, awaited': {
    usesPool: true,
    end: (reply) => awaitPool(() => reply.code(502).send('no bank')).then(() => reply),
  },
  'a 402 from a driver, until finished': {
    usesPool: true,
    end: (reply) =>
      Promise.all([finished(reply.raw), fromDriver(() => reply.code(402).send('poor'))]).then(() => reply),
  },
  'in a queue': { usesPool: true, end: (reply, receipt, copy) => copy.enqueue(() => reply.send({ receipt })) },
  'a 502 in a queue': {
    usesPool: true,
    end: (reply, _, copy) => copy.enqueue(() => reply.code(502).send('no bank')).then(() => reply),
  },
  'a stream in a queue': {
    usesPool: true,
    end: (reply, receipt, copy, signal) =>
      copy.enqueue(() => void reply.send(rowsOf(receipt, signal))).then(() => reply),
  },
  'a job': { usesPool: true, isJob: true, end: (reply, receipt) => reply.send({ receipt }) },
  'a job with a stream': {
    usesPool: true,
    isJob: true,
    end: (reply, receipt, _, signal) => reply.send(rowsOf(receipt, signal)),
  },
  'an empty 201': { end: (reply) => reply.code(201).send() },
  'an invalid header': { failsLate: true, end: (reply, receipt) => reply.header('X-City', 'Łódź').send(receipt) },
  'an invalid body': { error: 500, end: (reply, receipt) => reply.type('text/csv').send([receipt]) },
  'a 502 through a function of a hook': { end: ({ request }) => answers.get(request)?.(502) },
  'a commit that fails': { error: 500, end: ({ request }, receipt) => commits.set(request, fail) && receipt },
  'a 503': { end: (reply) => reply.code(503).send('no bank') },
  '502, and more work': {
    lingers: true,
    async end(reply, _, copy) {
      await reply.code(502).send('no bank');
      await copy.linger();
    },
  },
  'status and throw': {
    error: 500,
    end(reply) {
      reply.code(402);
      fail();
    },
  },
  'send(error)': { error: 402, end: (reply) => reply.send(Object.assign(new Error('poor'), { statusCode: 402 })) },
  'no JSON': { error: 500, end: () => ({ amount: 1n }) },
};

async function bodyOf(request: FastifyRequest): Promise<unknown> {
  const { scan } = Object(request.body);
  if (request.body !== undefined) return scan?.toBuffer?.() ?? scan ?? request.body;
  if (request.isMultipart?.()) return (await request.file())?.toBuffer();
  // Fastify stops the timer of `handlerTimeout` once a body is read.
  return request.headers['content-type'] && text(request.raw);
}

function handlerOf(copy: Copy) {
  const keepsState = [...copy.scenario.before, ...copy.scenario.after].includes('state by reply');
  const { end, isJob, usesPool } = named(endings, copy.scenario.ending);
  const respond = async (request: FastifyRequest, reply: FastifyReply) => {
    const signal = watch(reply.raw, copy.scenario.stopsOn);
    const receipt = await copy.work(bodyOf(request));
    signal.throwIfAborted();
    receipts.set(request, `${receipt.length}`);
    if (keepsState && !replies.has(reply)) reply.header('X-State', 'lost');
    return end(reply, receipt, copy, signal);
  };
  const handle = (request: FastifyRequest, reply: FastifyReply) => {
    reply.code(201).header('X-Own', '1').setCookie('cart', 'paid').removeHeader('X-Default');
    const run = () => (isJob ? copy.enqueue(() => respond(request, reply)) : respond(request, reply));
    return copy.track(inTurn(copy.mutex, reply.raw, run));
  };
  if (!copy.scenario.usesCallbacks) return handle;
  return (request: FastifyRequest, reply: FastifyReply) => {
    const send = (payload: unknown) => void (reply.sent || reply.send(payload));
    handle(request, reply).then(usesPool ? undefined : send, send);
  };
}

export const fastifyKit: Kit = {
  parts,
  endings,
  mounts: ['app', 'twice', 'two scopes', 'after the routes', 'not awaited'],
  hasHttp2: true,
  async build(copy) {
    const { scenario } = copy;
    const [before, after] = stackOf(parts, copy);
    const guard = (app: FastifyInstance, stele = copy.stele) =>
      stele && app.register(stele.recipes.fastifyIdempotency(stele.registers, stele.options));
    const app = fastify().register(cookie);
    app.addHook(
      'onRequest',
      async (request, reply) => void answers.set(request, (status) => reply.code(status).send('no')),
    );
    app.addContentTypeParser('*', (_request, _payload, done) => done(null));
    if (scenario.hasErrorHandler) {
      app.setErrorHandler(async (error, _, reply) =>
        reply.code(Math.max(reply.statusCode, 400)).send(`handled: ${error}`),
      );
    }
    for (const mount of before) await mount(app);
    if (scenario.mount === 'app' || isMountedTwice(scenario)) await guard(app);
    for (const mount of after) await mount(app);
    await app.register(async (child) => {
      if (isMountedTwice(scenario)) await guard(child, innerOf(copy));
      if (scenario.mount === 'not awaited') void guard(child);
      // Without `await`, Fastify knows the route's own hook before the plugin.
      child.post(copy.path, { preHandler: async () => undefined }, handlerOf(copy));
    });
    if (scenario.mount === 'after the routes') await guard(app);
    await app.ready();
    return app.routing;
  },
};
