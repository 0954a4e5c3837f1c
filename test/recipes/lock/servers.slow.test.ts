import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { NatsConnection } from 'nats';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { parseAccess } from '../../../src/cli/connect/access.ts';
import { connectMember } from '../../../src/cli/connect/connection.ts';
import { createRegisters } from '../../../src/index.ts';
import { createNode, initStore } from '../../../src/node/index.ts';
import { LockHeldError, LockLostError, withLock } from '../../../src/recipes/index.ts';
import { startGroups } from '../../support/groups.ts';
import { temporaryDirectory } from '../../support/host.ts';
import { PATIENT } from '../../support/patient.ts';
import { SecuredNats } from '../../support/secured-nats.ts';
import { Undo, undo } from '../../support/undo.ts';
import { hold, LOCK, tokenOf, untilTaken } from './calls.ts';

const lasting = new Undo();
let nats: SecuredNats;
beforeAll(async () => {
  nats = await SecuredNats.start();
  lasting.add(() => nats.stop());
  const dataDir = join(await temporaryDirectory(), 'n1');
  await initStore({ dataDir, member: 'n1', members: ['n1'] });
  const connection = await connectMember(parseAccess(nats.flagsOf('n1')), 'n1', new AbortController().signal);
  lasting.add(() => connection.close());
  const node = await createNode({ nats: connection, dataDir });
  lasting.add(() => node.drain());
  await vi.waitUntil(() => node.status().takesWrites, { timeout: 60_000 });
});
afterAll(() => lasting.all());

const clientOf = (connection: NatsConnection) => createRegisters(connection, PATIENT);
const as = async (user: string) => clientOf(await nats.connect(user));

test('the role writer takes, tries and awaits a lock', async () => {
  const options = { scope: 'orders' };
  const [one, other, operator] = await Promise.all([as('writer'), as('writer'), as('operator')]);
  const held = await hold(one, options);
  await expect(tokenOf(other, { ...options, waitMs: 0 })).rejects.toThrow(LockHeldError);
  const waiting = tokenOf(other, options);
  await untilTaken(operator, 2);
  await held.release();
  expect(await waiting).toBe(2);
});

test('the role writer has keep once an operator has set the rule that the error names', async () => {
  const options = { scope: 'orders.kept', keep: '1h' };
  const writer = await as('writer');
  const message = expect.stringContaining('"stele retire orders.kept._locks --keep 1h"');
  await expect(tokenOf(writer, options)).rejects.toMatchObject({ status: 403, message });
  await (await as('operator')).retire('orders.kept._locks', { keep: '1h' });
  expect(await tokenOf(writer, options)).toBeLessThan(await tokenOf(await as('writer'), options));
});

test('a user that may not write is refused, although it would wait for ever', async () => {
  await expect(tokenOf(await as('reader'), { scope: 'orders' })).rejects.toMatchObject({ status: 403 });
});

test('disposal aborts the signal of the work, and waits until the lock is released', async () => {
  const options = { ...LOCK, scope: 'orders.disposed', leaseMs: 60_000 };
  const connection = await nats.connect('writer');
  const registers = clientOf(connection);
  let disposal: Promise<unknown> | undefined;
  const call = withLock(registers, options, async ({ signal }) => {
    disposal = registers[Symbol.asyncDispose]().then(() => connection.close()) as Promise<unknown>;
    await once(signal, 'abort');
    await sleep(100);
  });
  await expect(call).rejects.toThrow(LockLostError);
  await disposal;
  expect(await tokenOf(await as('writer'), { ...options, waitMs: 0 })).toBe(2);
});

test.each(['this', 'another'])('disposal ends all waits at once, if %s client holds the lock', async (whose) => {
  const options = { scope: `orders.${whose}`, leaseMs: 60_000 };
  const registers = await as('writer');
  const held = await hold(whose === 'this' ? registers : await as('writer'), options);
  const waits = Array.from({ length: 3 }, () => tokenOf(registers, options).catch((error: unknown) => error));
  const disposal = registers[Symbol.asyncDispose]();
  const first = await waits[0];
  expect(first).toMatchObject({ status: 503, message: expect.stringContaining('disposed') });
  for (const wait of waits) expect(await wait).toBe(first);
  await held.release();
  await disposal;
});

test('a closed connection ends the work of a holder and the wait of a waiter', async () => {
  const options = { scope: 'orders.closed', leaseMs: 60_000 };
  const connection = await nats.connect('writer');
  const held = await hold(clientOf(connection), options);
  const waiting = tokenOf(clientOf(connection), options).catch((error: unknown) => error);
  await sleep(100);
  await connection.close();
  expect(await waiting).toMatchObject({ message: expect.stringContaining('closed') });
  if (!held.signal.aborted) await once(held.signal, 'abort');
  expect(await held.release()).toBeInstanceOf(LockLostError);
});

test('a lock with keep is handed over behind groups', async () => {
  const groups = await startGroups();
  undo.add(() => groups.stop());
  const [one, other] = [clientOf(groups.connection), clientOf(groups.connection)];
  const held = await hold(one, { keep: '1h' });
  await expect(tokenOf(other, { keep: '1h', waitMs: 100 })).rejects.toThrow(LockHeldError);
  const waiting = tokenOf(other, { keep: '1h' });
  await held.release();
  expect(await waiting).toBeGreaterThan(held.token);
});
