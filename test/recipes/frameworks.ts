import { once } from 'node:events';
import { createServer, type IncomingMessage, type RequestListener, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import fastifyCompress from '@fastify/compress';
import { getRequestListener } from '@hono/node-server';
import compression from 'compression';
import express from 'express';
import fastify from 'fastify';
import { Hono } from 'hono';
import { compress } from 'hono/compress';
import { validator } from 'hono/validator';
import type { Registers } from '../../src/index.ts';
import * as recipes from '../../src/recipes/index.ts';

/*
 * One service in each framework. It compresses, gives each response an `X-Request-Id`, parses JSON before the middleware
 * and leaves other bodies to the handler, and answers an error with the error's status.
 */

export interface Answer {
  readonly status?: number;
  readonly headers?: [string, string][];
  readonly body: string;
}

export interface Service {
  readonly registers: Registers;
  readonly options: Partial<Omit<recipes.HttpIdempotencyOptions<unknown[]>, 'callerOf'>>;
  readonly handle: (body: string, run: recipes.IdempotentRun) => Answer | Promise<Answer>;
}

type Build = (service: Service) => RequestListener | Promise<RequestListener>;

const optionsOf = ({ options }: Service) => ({ scope: 'pay', ...options });
const callerOf = ({ headers }: { headers: IncomingMessage['headers'] }) => String(headers.user ?? 'ann');
const statusOf = (error: unknown): number => Object(error).status ?? 500;
const TEXT: [string, string] = ['Content-Type', 'text/plain'];

function write(response: ServerResponse, { status = 201, headers = [], body }: Answer): void {
  for (const [name, value] of [TEXT, ...headers]) response.appendHeader(name, value);
  response.statusCode = status;
  response.end(body);
}

const onNode: Build = (service) => {
  const onError = (error: unknown, _: IncomingMessage, response: ServerResponse) =>
    write(response, { status: statusOf(error), body: `handled: ${error}` });
  const options = { ...optionsOf(service), callerOf, onError };
  const listener = recipes.idempotentListener(
    service.registers,
    options,
    async (request: IncomingMessage, response: ServerResponse, run) =>
      write(response, await service.handle(await text(request), run)),
  );
  const compressing = compression();
  return (request, response) => {
    response.setHeader('X-Request-Id', crypto.randomUUID());
    compressing(request as never, response as never, () => listener(request, response));
  };
};

const onExpress: Build = (service) => {
  const app = express();
  app.use(compression(), express.json(), (_, response, next) => {
    response.set('X-Request-Id', crypto.randomUUID());
    next();
  });
  app.use(recipes.expressIdempotency(service.registers, { ...optionsOf(service), callerOf }));
  app.all('/pay', async (request, response) => {
    const body = request.body === undefined ? await text(request) : JSON.stringify(request.body);
    write(response, await service.handle(body, recipes.idempotentRunOf(request)));
  });
  app.use((error: unknown, _request: unknown, response: express.Response, _next: unknown) => {
    response.status(statusOf(error)).send(`handled: ${error}`);
  });
  return app;
};

const onFastify: Build = async (service) => {
  const app = fastify();
  await app.register(fastifyCompress);
  app.removeContentTypeParser('text/plain');
  app.addContentTypeParser('*', (_request, _payload, done) => done(null));
  app.addHook('onRequest', async (_, reply) => void reply.header('X-Request-Id', crypto.randomUUID()));
  app.setErrorHandler((error, _, reply) => reply.code(statusOf(error)).send(`handled: ${error}`));
  await app.register(recipes.fastifyIdempotency(service.registers, { ...optionsOf(service), callerOf }));
  app.all('/pay', async (request, reply) => {
    const given = request.body === undefined ? await text(request.raw) : JSON.stringify(request.body);
    const { status = 201, headers = [], body } = await service.handle(given, recipes.idempotentRunOf(request));
    for (const [name, value] of headers) reply.header(name, value);
    return reply.code(status).send(body);
  });
  await app.ready();
  return app.routing;
};

const onHono: Build = (service) => {
  const app = new Hono();
  app.use(compress(), async (context, next) => {
    context.header('X-Request-Id', crypto.randomUUID());
    await next();
  });
  app.onError((error, context) => context.text(`handled: ${error}`, statusOf(error) as 500));
  app.all(
    '/pay',
    validator('json', (value) => value),
    recipes.honoIdempotency(service.registers, {
      ...optionsOf(service),
      callerOf: ({ req }) => req.header('User') ?? 'ann',
    }),
    async (context) => {
      const answer = await service.handle(await context.req.text(), recipes.idempotentRunOf(context));
      for (const [name, value] of answer.headers ?? []) context.header(name, value, { append: true });
      return context.text(answer.body, (answer.status ?? 201) as 201);
    },
  );
  return listenerOf(app);
};

/** Leaves the global `Request` and `Response` alone, which other test files share. */
export const listenerOf = (app: Hono) => getRequestListener(app.fetch, { overrideGlobalObjects: false });

export const FRAMEWORKS = { 'node:http': onNode, Express: onExpress, Fastify: onFastify, Hono: onHono };
export type Framework = keyof typeof FRAMEWORKS;

/** Serves on a free port of loopback. */
export async function listen(listener: RequestListener): Promise<{ url: string; close: () => void }> {
  const server = createServer(listener).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { url, close: () => server.close().closeAllConnections() };
}
