import { AsyncResource } from 'node:async_hooks';
import { once } from 'node:events';
import type { ServerResponse } from 'node:http';
import { expect, onTestFinished, test, vi } from 'vitest';
import { createMemoryRegisters } from '../../../src/testing/index.ts';
import { clientOf } from '../http-client.ts';
import { fromDriver } from './driver.ts';
import { awaitPool, fromPool } from './kits/kit.ts';
import { collectTimers, LEASE_MS } from './timers.ts';

type Handler = (response: ServerResponse, respond: () => unknown) => unknown;

const waitingFor =
  (call: (callback: () => unknown) => unknown): Handler =>
  (response, respond) =>
    Promise.all([once(response, 'close'), call(respond)]);

test.each<[string, number, number, Handler]>([
  ["waits for a pool's", 200, 1, waitingFor(fromPool)],
  ["waits for a driver's", 502, 1, waitingFor(fromDriver)],
  ["waits for a driver's", 200, 0, waitingFor(fromDriver)],
  ["waits for a bound callback's", 502, 0, waitingFor((respond) => fromPool(AsyncResource.bind(respond)))],
  ["does not wait for a pool's", 502, 0, (_, respond) => fromPool(respond)],
  ["logs a pool's", 200, 0, (response, respond) => response.on('finish', () => undefined) && awaitPool(respond)],
])('a handler that %s %i causes %i warnings in two requests', async (_, status, count, handler) => {
  // A copy of the module warns only once.
  vi.resetModules();
  const { idempotentListener } = await import('../../../src/recipes/http/node/listener.ts');
  using warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
  await using registers = createMemoryRegisters({ timeoutMs: 30_000 });
  const timers = collectTimers();
  onTestFinished(timers.stop);
  const options = { scope: 'pay', callerOf: () => 'ann', leaseMs: LEASE_MS, waitMs: 60_000 };
  const send = await clientOf(
    idempotentListener(registers, options, (_request, response: ServerResponse) =>
      handler(response, () => response.writeHead(status).end('paid')),
    ),
  );
  for (const key of ['a', 'b']) {
    await send({ key });
    timers.nearLeaseEnd();
    expect(await send({ key })).toMatchObject({ status, isReplay: true });
  }
  const warning = [expect.stringMatching(/wait as long.*AsyncResource\.bind/), 'SteleWarning'];
  expect(warn.mock.calls).toEqual(Array(count).fill(warning));
});
