import { PassThrough, pipeline, promises } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import express from 'express';
import { expect, onTestFinished, test, vi } from 'vitest';
import * as recipes from '../../../src/recipes/index.ts';
import { createMemoryRegisters } from '../../../src/testing/index.ts';
import { clientOf } from '../http-client.ts';
import { fromPool } from './kits/kit.ts';

// Handlers whose first attempt loses its connection without a response.

const LEASE_MS = 600;
type Handler = (response: express.Response) => unknown;

/** Runs the first attempt of each handler, and returns a function that retries them all. */
async function start(handlers: Record<string, Handler>, waitMs: number) {
  const registers = createMemoryRegisters({ timeoutMs: 30_000 });
  onTestFinished(() => registers[Symbol.asyncDispose]());
  const guard = recipes.expressIdempotency(registers, {
    scope: 'pay',
    callerOf: () => 'ann',
    leaseMs: LEASE_MS,
    waitMs,
  });
  const app = express().post('/pay', guard, (request, response) =>
    recipes.idempotentRunOf(request).attempt === 1
      ? handlers[`${request.get('Idempotency-Key')}`]?.(response)
      : response.send('again'),
  );
  const send = await clientOf(app);
  const keys = Object.keys(handlers);
  await Promise.all(keys.map((key) => expect(send({ key })).rejects.toThrow()));
  return async () =>
    Object.fromEntries(await Promise.all(keys.map(async (key) => [key, (await send({ key })).status])));
}

function broken(schedule: (act: () => void) => unknown = setImmediate): PassThrough {
  const upstream = new PassThrough();
  schedule(() => upstream.destroy(new Error('reset')));
  return upstream;
}

test('the lease of a handler that has destroyed its response and ended runs out', async () => {
  const handlers: Record<string, Handler> = {
    destroy: (response) => response.destroy(),
    callback: (response) => pipeline(broken(), response, vi.fn()),
    caught: (response) => promises.pipeline(broken(), response).catch(vi.fn()),
    pool: (response) => pipeline(broken(fromPool), response, vi.fn()),
  };
  const retry = await start(handlers, 4_000);
  expect(await retry()).toEqual({ destroy: 200, callback: 200, caught: 200, pool: 200 });
}, 15_000);

test('a handler that may still run keeps its key without a connection', async () => {
  const handlers: Record<string, Handler> = {
    pending: (response) => new Promise(() => response.destroy()),
    timeout: (response) => fromPool(() => response.destroy()),
    disconnect: (response) => response.socket?.destroy(),
  };
  const retry = await start(handlers, 0);
  await sleep(3 * LEASE_MS);
  expect(await retry()).toEqual({ pending: 409, timeout: 409, disconnect: 409 });
}, 15_000);
