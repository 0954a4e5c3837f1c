import { once } from 'node:events';
import { readFile } from 'node:fs';
import type { RequestListener, ServerResponse } from 'node:http';
import { createRequire } from 'node:module';
import { setTimeout as sleep } from 'node:timers/promises';
import express from 'express';
import fastify from 'fastify';
import sqlite3 from 'sqlite3';
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import * as recipes from '../../../src/recipes/index.ts';
import { createMemoryRegisters, type TestRegisters } from '../../../src/testing/index.ts';
import { sample } from '../../support/long.ts';
import { clientOf } from '../http-client.ts';
import { Bank } from './bank.ts';
import { fromDriver } from './driver.ts';
import { fail, fromPool } from './kits/kit.ts';
import { mutexUntil, WAITS } from './mutex.ts';
import { LEASE_MS } from './timers.ts';

// Code that waits for the end of a response, whose sender lacks the handler's context. These leases outlast the tests.

let registers: TestRegisters;
beforeEach(() => {
  registers = createMemoryRegisters({ timeoutMs: 30_000 });
});
afterEach(() => registers[Symbol.asyncDispose]());

const OPTIONS = { scope: 'pay', callerOf: () => 'ann', leaseMs: LEASE_MS, waitMs: 60_000 };
const WAIT_NAMES = Object.keys(WAITS) as (keyof typeof WAITS)[];

type Caller = (callback: () => unknown) => unknown;
type Respond = (status: number, body: string) => unknown;
type Step = (response: ServerResponse, respond: Respond) => unknown;

const respondTo = (response: ServerResponse) => (status: number, body: string) => response.writeHead(status).end(body);

const on = (framework: typeof express) => (handler: Step, earlier?: Step) =>
  framework()
    .use((_, response, next) => {
      earlier?.(response, respondTo(response));
      next();
    })
    .post('/pay', recipes.expressIdempotency(registers, OPTIONS), async (_, response, next) => {
      await Promise.resolve(handler(response, respondTo(response))).catch(next);
    })
    // The default handler would destroy the connection.
    .use((_error: unknown, _request: unknown, _response: unknown, _next: unknown) => undefined);

const express4: typeof express = createRequire(import.meta.url)('express4');

/** Each builds a service from a handler, and from a step that comes before stele. */
const SERVICES: Record<string, (handler: Step, earlier?: Step) => RequestListener | Promise<RequestListener>> = {
  'Express 5': on(express),
  'Express 4': on(express4),
  async Fastify(handler, earlier) {
    const app = fastify().addHook('onRequest', async (_, reply) => {
      earlier?.(reply.raw, (status, body) => void reply.code(status).send(body));
    });
    await app.register(recipes.fastifyIdempotency(registers, OPTIONS));
    app.post('/pay', async (_, reply) => {
      await handler(reply.raw, (status, body) => void reply.code(status).send(body));
    });
    await app.ready();
    return app.routing;
  },
  'node:http'(handler, earlier) {
    const options = { ...OPTIONS, onError: () => undefined };
    const listener = recipes.idempotentListener(registers, options, (_, response: ServerResponse) =>
      handler(response, respondTo(response)),
    );
    return (request, response) => {
      earlier?.(response, respondTo(response));
      listener(request, response);
    };
  },
};

/** Each makes a caller that belongs to no request. */
const CALLERS = {
  'a socket': () => fromDriver,
  'a port of a worker'() {
    const [{ port1, port2 }, callbacks] = [new MessageChannel(), [] as (() => unknown)[]];
    port1.on('message', () => callbacks.shift()?.());
    onTestFinished(() => port1.close());
    return (callback) => port2.postMessage(callbacks.push(callback));
  },
  'a native addon'() {
    const database = new sqlite3.Database(':memory:');
    onTestFinished(() => database.close());
    // The addon begins a statement that has had to wait in the context of the one before it.
    return (callback) => fromPool(() => database.get('SELECT 1', callback));
  },
} satisfies Record<string, () => Caller>;

/** Sends payments at once, and then a retry of each. */
async function expectEachReplayed(listener: RequestListener, status: number, length = 1): Promise<void> {
  const send = await clientOf(listener);
  for (const isReplay of [false, true]) {
    const answers = await Promise.all(Array.from({ length }, (_, key) => send({ key: `${key}` })));
    expect(answers).toMatchObject(Array(length).fill({ status, body: 'paid', isReplay }));
  }
}

describe.each([
  ['Express 4', express4],
  ['Express 5', express],
])('behind a mutex in %s', (_, framework) => {
  test.each(WAIT_NAMES)("that waits for %s, a driver's response lets the next request pass", async (wait) => {
    const pay = vi.fn((_: unknown, response: express.Response) => fromDriver(() => response.send('paid')));
    const guard = recipes.expressIdempotency(registers, OPTIONS);
    await expectEachReplayed(framework().post('/pay', guard, mutexUntil(wait), pay), 200, 12);
    expect(pay).toHaveBeenCalledTimes(12);
  });
});

describe.each(sample(Object.entries(SERVICES), 2))('in %s', (_, serve) => {
  test.each<[keyof typeof CALLERS, number, keyof typeof WAITS]>([
    ['a socket', 200, 'close'],
    ['a socket', 402, 'finish'],
    ['a port of a worker', 200, 'finished'],
    ['a native addon', 200, 'finish'],
  ])('a handler learns that %s has sent its %i, by %s', async (caller, status, wait) => {
    const call: Caller = CALLERS[caller]();
    const pay = vi.fn<Step>((response, respond) => {
      call(() => respond(status, 'paid'));
      return WAITS[wait](response);
    });
    await expectEachReplayed(await serve(pay), status);
    expect(pay).toHaveBeenCalledOnce();
  });

  test.each(WAIT_NAMES)('a handler learns that a queue on a timer has sent its 201, by %s', async (wait) => {
    const jobs: (() => unknown)[] = [];
    const draining = setInterval(() => jobs.shift()?.(), 1);
    onTestFinished(() => clearInterval(draining));
    const pay = vi.fn<Step>((response, respond) => {
      jobs.push(() => respond(201, 'paid'));
      return WAITS[wait](response);
    });
    await expectEachReplayed(await serve(pay), 201);
    expect(pay).toHaveBeenCalledOnce();
  });

  test('a handler that asks only after the end of its response learns of it', async () => {
    const closed = new WeakMap<object, Promise<unknown>>();
    const pay: Step = async (response, respond) => {
      fromDriver(() => respond(200, 'paid'));
      await closed.get(response);
      await WAITS.finished(response);
    };
    await expectEachReplayed(await serve(pay, (response) => closed.set(response, once(response, 'close'))), 200);
  });

  test.each<[string, (respond: Respond) => unknown]>([
    ['throws', () => fail()],
    ['sends an error', (respond) => respond(500, 'no audit')],
    ['cleans up', (respond) => respond(200, '')],
  ])("a driver's response stands if the handler has waited for it, and then %s", async (_, end) => {
    const pay: Step = async (response, respond) => {
      fromDriver(() => respond(200, 'paid'));
      await WAITS.finish(response);
      end(respond);
    };
    await expectEachReplayed(await serve(pay), 200);
  });

  /** Lets a deadline answer the first request, and expects that a retry gets the handler's response. */
  async function expectOutlasted(
    deadline: (response: ServerResponse, respond: Respond, begun: Promise<void>) => unknown,
    watch: (response: ServerResponse, stop: () => void) => unknown,
  ) {
    const bank = new Bank();
    let closed: Promise<unknown> | undefined;
    const pay: Step = async (response, respond) => {
      let hasStopped = false;
      watch(response, () => {
        hasStopped = true;
      });
      const receipt = await bank.work('amount 20');
      if (!hasStopped) respond(200, receipt);
    };
    const earlier: Step = (response, respond) => {
      closed ??= Promise.all([once(response, 'close'), deadline(response, respond, bank.begun.opened)]);
    };
    const send = await clientOf(await serve(pay, earlier));
    await send().catch(() => undefined);
    await closed;
    bank.openAll();
    expect(await send()).toMatchObject({ status: 200, body: 'paid 20', isReplay: true });
  }

  const stopOnClose = (response: ServerResponse, stop: () => void) => response.on('close', stop);

  test.each<[number, string, Caller]>([
    [200, 'a timer', (answer) => setTimeout(answer)],
    [200, 'a promise', (answer) => sleep(1).then(answer)],
    [200, 'a promise after a socket', (answer) => new Promise<void>(fromDriver).then(answer)],
    [200, 'a tick', (answer) => setTimeout(() => process.nextTick(answer))],
    [200, 'a microtask', (answer) => setTimeout(() => queueMicrotask(answer))],
    [200, 'an immediate', (answer) => setImmediate(answer)],
    [200, 'the read of a file', (answer) => readFile(import.meta.filename, answer)],
    [202, 'a socket', fromDriver],
    [429, 'a socket', fromDriver],
    [503, 'a socket', fromDriver],
  ])("a deadline's %i from %s does not stop the handler", async (status, _name, call) => {
    await expectOutlasted((_, respond, begun) => begun.then(() => call(() => respond(status, 'late'))), stopOnClose);
  });

  test('earlier middleware that responds to the end of the connection does not stop the handler', async () => {
    await expectOutlasted((response, respond, begun) => {
      response.on('close', () => respond(200, 'gone'));
      return begun.then(() => response.socket?.destroy());
    }, stopOnClose);
  });

  test("the handler's response replaces a deadline's that seemed to be its own, also behind a logger", async () => {
    const log = (response: ServerResponse) => response.on('finish', () => undefined);
    await expectOutlasted((_, respond, begun) => begun.then(() => fromDriver(() => respond(200, 'late'))), log);
  });
});

test('a deadline is recognized although later middleware ends its response from a socket', async () => {
  const bank = new Bank();
  const deadline: express.RequestHandler = (_, response, next) => {
    if (bank.runs === 0) void bank.begun.opened.then(() => response.end('late'));
    next();
  };
  // express-session does this while its store saves.
  const session: express.RequestHandler = (_, response, next) => {
    const end = response.end.bind(response);
    response.end = ((body: string) => {
      response.end = end;
      response.write(body);
      fromDriver(() => end());
    }) as never;
    next();
  };
  const onClose = vi.fn();
  const pay: express.RequestHandler = async (_, response) => {
    response.on('close', onClose);
    const receipt = await bank.work('amount 20');
    if (onClose.mock.calls.length === 0) response.end(receipt);
  };
  const guard = recipes.expressIdempotency(registers, OPTIONS);
  const send = await clientOf(express().post('/pay', deadline, guard, session, pay));
  expect(await send()).toMatchObject({ body: 'late' });
  bank.openAll();
  expect(await send()).toMatchObject({ body: 'paid 20', isReplay: true });
});
