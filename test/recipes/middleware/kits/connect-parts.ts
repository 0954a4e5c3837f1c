import { text } from 'node:stream/consumers';
import compression from 'compression';
import timeout from 'connect-timeout';
import cookieSession from 'cookie-session';
import cors from 'cors';
import type express from 'express';
import session from 'express-session';
import multer from 'multer';
import { z } from 'zod';
import { TIMEOUT_MS } from '../timers.ts';
import { deadlinesOf, type Part } from './kit.ts';

type Middleware = express.RequestHandler;

const visitorOf = ({ headers }: express.Request, isEarlier: boolean) => (isEarlier ? `${headers['x-visitor']}` : 'any');
export const ORDER = z.looseObject({ id: z.string().default(() => crypto.randomUUID()) });

/** Makes middleware of a function that passes every request on. */
const step =
  (act: (request: express.Request, response: express.Response) => unknown): Middleware =>
  (request, response, next) => {
    act(request, response);
    next();
  };

/** Returns the middleware for Express and `node:http`, with the parsers of one version of Express. */
export function connectParts({ json, urlencoded, raw }: typeof express): Record<string, Part<Middleware[]>> {
  return {
    'session: express-session': {
      make: (isEarlier) => [
        session({
          secret: 's',
          resave: false,
          saveUninitialized: true,
          genid: (request) => visitorOf(request, isEarlier),
        }),
      ],
    },
    'session: cookie-session': {
      make: (isEarlier) => [
        cookieSession({ name: isEarlier ? 'visitor' : 'any', secret: 's' }),
        step((request) => Object.assign(Object(request.session), { user: visitorOf(request, isEarlier) })),
      ],
    },
    cors: { make: (isEarlier) => [cors({ origin: isEarlier || 'https://shop.test' })] },
    'request id': {
      make: (isEarlier) => [
        step((request, response) => response.setHeader('X-Id', visitorOf(request, isEarlier))),
        step((_, response) => response.setHeader('X-Default', '1')),
      ],
    },
    'list header': {
      make: (isEarlier) => [
        step((request, response) => response.setHeader('Link', `<${visitorOf(request, isEarlier)}>`)),
      ],
    },
    shutdown: {
      isAlwaysEarlier: true,
      make: () => [
        step((request, response) => request.httpVersionMajor === 1 && response.setHeader('Connection', 'close')),
      ],
    },
    compression: { make: () => [compression({ threshold: 0 })] },
    'timeout: connect-timeout': { make: () => [timeout(`${TIMEOUT_MS}ms`)] },
    ...deadlinesOf((status) => ({
      make: () => [
        step((_, response) =>
          setTimeout(
            () => response.headersSent || response.writeHead(status, { 'X-Late': 'visitor' }).end('late'),
            TIMEOUT_MS,
          ),
        ),
      ],
    })),
    'parser: all': { make: () => [json(), urlencoded({ extended: true }), multer().any()] },
    'parser: bytes': { make: () => [raw({ type: ['application/*'] })] },
    'parser: with a validator': {
      make: () => [
        json({ verify: (request, _, rawBody) => Object.assign(request, { rawBody }) }),
        step((request) => 'rawBody' in request && Object.assign(request, { body: ORDER.parse(request.body) })),
      ],
    },
    'parser: JSON, and the rest by hand': {
      hidesBody: true,
      make: () => [
        json(),
        (request, _, next) => {
          if (request.readableEnded) next();
          else text(request).then((xml) => Object.assign(request, { xml }) && next(), next);
        },
      ],
    },
    logger: {
      make: () => [
        step((_, response) => {
          const { end } = response;
          // It takes the body as express-winston does. The client gets a body that it would have logged wrongly.
          response.end = ((chunk?: unknown, ...rest: unknown[]) => {
            response.end = end;
            const isLegible = !(chunk instanceof Uint8Array) || Buffer.isBuffer(chunk);
            return Reflect.apply(end, response, [isLegible ? chunk : chunk.toString(), ...rest]);
          }) as never;
        }),
      ],
    },
    'access log': {
      make: () => [step((_, response) => response.on('finish', () => undefined).on('close', () => undefined))],
    },
    meter: { isAlwaysEarlier: true, make: () => [step((request) => request.on('data', () => undefined))] },
  };
}

/** Returns the body as a handler finds it. */
export function bodyOf(request: express.Request & { xml?: string }): unknown {
  const files = request.files as Express.Multer.File[] | undefined;
  if (files !== undefined) return files[0]?.buffer;
  return request.readableEnded ? (request.xml ?? request.body) : text(request);
}
