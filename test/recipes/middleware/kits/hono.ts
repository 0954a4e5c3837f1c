import { getRequestListener } from '@hono/node-server';
import { type Context, Hono, type MiddlewareHandler } from 'hono';
import { compress } from 'hono/compress';
import { setCookie } from 'hono/cookie';
import { cors } from 'hono/cors';
import { HTTPException } from 'hono/http-exception';
import { requestId } from 'hono/request-id';
import { secureHeaders } from 'hono/secure-headers';
import { stream } from 'hono/streaming';
import { timeout } from 'hono/timeout';
import { validator } from 'hono/validator';
import { inTurn } from '../mutex.ts';
import { TIMEOUT_MS } from '../timers.ts';
import { ORDER } from './connect-parts.ts';
import { type Copy, type Ending, fail, innerOf, isMountedTwice, type Kit, named, type Part, stackOf } from './kit.ts';

const visitorOf = ({ req }: Context, isEarlier: boolean) => (isEarlier ? `${req.header('X-Visitor')}` : 'any');

const parts: Record<string, Part<MiddlewareHandler>> = {
  'session: before the handler': {
    make: (isEarlier) => (context, next) => {
      setCookie(context, 'sid', visitorOf(context, isEarlier));
      return next();
    },
  },
  'session: after the handler': {
    make: (isEarlier) => (context, next) => next().then(() => setCookie(context, 'sid', visitorOf(context, isEarlier))),
  },
  cors: { make: (isEarlier) => cors({ origin: (origin) => (isEarlier ? origin : 'https://shop.test') }) },
  'request id': { make: (isEarlier) => requestId({ generator: (context) => visitorOf(context, isEarlier) }) },
  'secure headers': { make: () => secureHeaders() },
  compression: { make: () => compress({ threshold: 0 }) },
  'timeout: timeout()': { make: () => timeout(TIMEOUT_MS) },
  'timeout: a race': {
    make: () => async (context, next) => {
      const isLate = await Promise.race([
        next().then(() => false),
        new Promise((resolve) => setTimeout(() => resolve(true), TIMEOUT_MS)),
      ]);
      return isLate ? context.text('late', 202, { 'X-Late': 'visitor' }) : undefined;
    },
  },
  'parser: JSON': { make: () => validator('json', (value) => ORDER.parse(value)) },
  'parser: forms': { make: () => validator('form', (value) => value) },
  'parser: by hand': {
    hidesBody: true,
    make: () => async (context, next) => {
      context.set('xml', await context.req.raw.text());
      await next();
    },
  },
};

const endings: Record<string, Ending<(context: Context, receipt: string, copy: Copy) => unknown>> = {
  json: { end: (context, receipt) => context.json({ receipt }, 202, { 'X-Own': '2' }) },
  text: { end: (context, receipt) => context.text(receipt) },
  'no body': { end: (context) => context.body(null, 204) },
  redirect: { end: (context) => context.redirect('/receipts/1', 303) },
  'a Response': { end: (_, receipt) => new Response(receipt) },
  'a stream': { end: (context, receipt) => stream(context, async (body) => void (await body.write(receipt))) },
  'assigning res': { end: (context, receipt) => void Object.assign(context, { res: context.text(receipt) }) },
  'in a queue': { end: (context, receipt, copy) => copy.enqueue(() => context.text(receipt)) },
  'an invalid header': { error: 500, end: (context) => context.body(null, 201, { Location: '/Łódź' }) },
  notFound: { end: (context) => context.notFound() },
  'a 503': { end: (context) => context.text('no bank', 503) },
  'no return': { error: 500, end: (context, receipt) => void context.text(receipt) },
  throw: { error: 500, end: () => fail() },
  HTTPException: { error: 402, end: () => fail(new HTTPException(402, { message: 'poor' })) },
};

export const honoKit: Kit = {
  parts,
  endings,
  mounts: ['route', 'app', 'twice', 'two scopes'],
  hasHttp2: true,
  build(copy) {
    const { scenario, path } = copy;
    const [before, after] = stackOf(parts, copy);
    const guard = (stele = copy.stele): MiddlewareHandler =>
      stele?.recipes.honoIdempotency(stele.registers, stele.options) ?? (async (_, next) => void (await next()));
    const handle = async (context: Context) => {
      context.status(201);
      setCookie(context, 'cart', 'paid');
      context.header('Vary', 'Accept', { append: true });
      const receipt = await copy.work(context.get('xml') ?? context.req.text());
      return named(endings, scenario.ending).end(context, receipt, copy) as Response;
    };
    const handler = (context: Context) => copy.track(inTurn(copy.mutex, context.env.outgoing, () => handle(context)));
    const app = new Hono().onError((error, context) => context.text(`handled: ${error}`, Object(error).status ?? 500));
    for (const middleware of [...before, guard(), ...after]) {
      if (scenario.mount === 'route') app.post(path, middleware);
      else app.use(middleware);
    }
    if (isMountedTwice(scenario)) app.route('/', new Hono().use(guard(innerOf(copy))).post(path, handler));
    else app.post(path, handler);
    return getRequestListener(app.fetch, { overrideGlobalObjects: false });
  },
};
