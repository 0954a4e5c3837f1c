import { Readable } from 'node:stream';
import { finished, pipeline } from 'node:stream/promises';
import express from 'express';
import { fromDriver } from '../driver.ts';
import type { Mutex } from '../mutex.ts';
import { bodyOf, connectParts } from './connect-parts.ts';
import {
  awaitPool,
  type Copy,
  type Ending,
  fail,
  fromPool,
  innerOf,
  isMountedTwice,
  type Kit,
  named,
  stackOf,
} from './kit.ts';
import { rowsOf, watch } from './watching.ts';

export type End = (
  response: express.Response,
  receipt: string,
  more: { next: express.NextFunction; copy: Copy; signal: AbortSignal },
) => unknown;

const encode = (text: string) => new TextEncoder().encode(text);

export const NODE_ENDINGS: Record<string, Ending<End>> = {
  end: { end: (response, receipt) => response.end(receipt) },
  'writeHead and write': {
    returnsEarly: true,
    end: (response, receipt) =>
      response.writeHead(202, { 'X-Own': '2' }).write('6f6e65', 'hex', () => response.end(receipt)),
  },
  flushHeaders: {
    end(response) {
      response.flushHeaders();
      response.end(`${response.headersSent}`);
    },
  },
  'unless answered': { end: (response, receipt) => response.headersSent || response.end(receipt) },
  pipe: { returnsEarly: true, end: (response, receipt) => Readable.from([receipt, '!']).pipe(response) },
  pipeline: { end: (response, receipt) => pipeline(Readable.from([receipt, '!']), response) },
  'from a pool': {
    returnsEarly: true,
    usesPool: true,
    end: (response, receipt) => fromPool(() => response.end(receipt)),
  },
  'from a pool, awaited': { usesPool: true, end: (response, receipt) => awaitPool(() => response.end(receipt)) },
  'a 502 from a pool': {
    returnsEarly: true,
    usesPool: true,
    end: (response) => fromPool(() => response.writeHead(502).end('no bank')),
  },
  'from a pool, until finished': {
    usesPool: true,
    end: (response, receipt) => Promise.all([finished(response), fromPool(() => response.end(receipt))]),
  },
  'a 200 from a driver': {
    returnsEarly: true,
    usesPool: true,
    end: (response, receipt) => fromDriver(() => response.writeHead(200).end(receipt)),
  },
  'a 402 from a driver, until finished': {
    usesPool: true,
    end: (response) => Promise.all([finished(response), fromDriver(() => response.writeHead(402).end('poor'))]),
  },
  'pipeline in a queue': {
    usesPool: true,
    end: (response, receipt, { copy }) => copy.enqueue(() => pipeline(Readable.from([receipt, '!']), response)),
  },
  'a 502 in a queue': {
    usesPool: true,
    end: (response, _, { copy }) =>
      copy.enqueue(() => new Promise<void>((resolve) => response.writeHead(502).end('no bank', resolve))),
  },
  'pipeline from a pool': {
    usesPool: true,
    end: (response, receipt, { signal }) => pipeline(rowsOf(receipt, signal), response),
  },
  "a pool's pipeline in a queue": {
    usesPool: true,
    end: (response, receipt, { copy, signal }) => copy.enqueue(() => pipeline(rowsOf(receipt, signal), response)),
  },
  'a job': { usesPool: true, isJob: true, end: (response, receipt) => response.end(receipt) },
  'a job, until finished': {
    returnsEarly: true,
    usesPool: true,
    isJob: true,
    end: (response, receipt) => Promise.all([finished(response), setImmediate(() => response.end(receipt))]),
  },
  'an empty 204': { end: (response) => response.writeHead(204).end() },
  'an empty 201': { end: (response) => Object.assign(response, { statusCode: 201 }).end() },
  'an ArrayBuffer': { needsGzip: true, end: (response, receipt) => response.end(encode(receipt).buffer) },
  'an Int8Array': { needsGzip: true, end: (response, receipt) => response.end(new Int8Array(encode(receipt))) },
  'arrays of bytes': {
    needsGzip: true,
    end(response, receipt) {
      response.write([...encode(receipt)]);
      response.end([33]);
    },
  },
  'an invalid header': { error: 500, end: (response) => response.setHeader('Location', '/Łódź').end() },
  'an invalid status text': { error: 500, end: (response) => response.writeHead(201, 'Łódź').end() },
  'an invalid body': { error: 500, end: (response) => response.end([1, 2]) },
  tRPC: { adapter: 'serveTrpc', end: fail },
  Yoga: { adapter: 'serveYoga', end: fail },
  'a 404': { end: (response) => response.writeHead(404).end('no such cart') },
  'a 503': { end: (response) => response.writeHead(503).end('no bank') },
  '502, and more work': {
    lingers: true,
    end: (response, _, { copy }) => Promise.all([response.writeHead(502).end('no bank'), copy.linger()]),
  },
  'status and throw': { error: 500, end: (response) => Object.assign(response, { statusCode: 402 }) && fail() },
};

/** Sets a part of the head before the work, and ends after it. */
export async function handle(
  copy: Copy,
  { end, adapter, isJob }: Ending<End>,
  ...[request, response, next]: Parameters<express.RequestHandler>
): Promise<void> {
  response.statusCode = 201;
  response.setHeader('Content-Type', 'text/plain');
  response.appendHeader('Set-Cookie', 'cart=paid');
  response.appendHeader('Link', '<receipt>');
  response.removeHeader('X-Default');
  const work = (input?: unknown) => copy.work(input ?? bodyOf(request));
  const respond = async (input?: unknown) => {
    const signal = watch(response, copy.scenario.stopsOn);
    const receipt = await work(input);
    if (!signal.aborted) await end(response, receipt, { next, copy, signal });
  };
  if (isJob) await copy.enqueue(respond.bind(null, (await bodyOf(request)) ?? ''));
  else if (adapter === undefined) await respond();
  else await (await import('./adapters.ts'))[adapter](request, response, work);
}

export function answerError(error: unknown, _: unknown, response: express.Response): void {
  if (response.headersSent) return;
  response.statusCode = Object(error).status ?? (response.statusCode >= 400 ? response.statusCode : 500);
  if (!('stream' in response)) response.statusMessage = '';
  response.end(`handled: ${error}`);
}

const parts = connectParts(express);

type Listener = (request: express.Request, response: express.Response) => unknown;

/** Runs middleware and then a listener, as a service without a framework does. */
function chained([first, ...rest]: express.RequestHandler[], last: Listener): Listener {
  if (first === undefined) return last;
  const others = chained(rest, last);
  return (request, response) =>
    new Promise((resolve) => {
      first(request, response, (error) =>
        resolve(error ? answerError(error, request, response) : others(request, response)),
      );
    });
}

/** Returns a listener that ends when its turn has ended. */
function behind(mutex: Mutex, listener: Listener): Listener {
  return (request, response) =>
    new Promise((resolve) => {
      const turn = mutex(request, response, () => resolve(Promise.all([turn, listener(request, response)])));
    });
}

export const nodeKit: Kit = {
  parts,
  endings: NODE_ENDINGS,
  mounts: ['once', 'twice', 'two scopes'],
  hasHttp2: true,
  build(copy) {
    const { scenario } = copy;
    const [before, after] = stackOf(parts, copy);
    const ending = named(NODE_ENDINGS, scenario.ending);
    const respond: Listener = (request, response) => copy.track(handle(copy, ending, request, response, fail));
    const handler = chained(after.flat(), copy.mutex ? behind(copy.mutex, respond) : respond);
    const guarded = (inner: Listener, stele = copy.stele): Listener =>
      stele?.recipes.idempotentListener(stele.registers, { ...stele.options, onError: answerError }, inner) ??
      ((request, response) =>
        Promise.resolve(inner(request, response)).catch((error) => answerError(error, request, response)));
    return chained(
      before.flat(),
      guarded(isMountedTwice(scenario) ? guarded(handler, innerOf(copy)) : handler),
    ) as never;
  },
};
