import { afterAll, beforeAll, expect, test } from 'vitest';
import { connectClient } from '../../src/cli/connect/connection.ts';
import { createRegisters, type RegisterClient } from '../../src/index.ts';
import { Cell, listAndWatch } from '../../src/recipes/index.ts';
import { run } from '../cli/support.ts';
import { SecuredNats } from '../support/secured-nats.ts';
import { undo } from '../support/undo.ts';

/* A shipped role that forgets its inbox prefix never gets an answer. That is no outage, so nothing may wait for its end. */

const REASON = 'does not permit this connection to subscribe to its own inbox';

let nats: SecuredNats;
beforeAll(async () => {
  nats = await SecuredNats.start();
});
afterAll(() => nats.stop());

function flagsWithoutPrefix() {
  const { inboxPrefix: _, ...flags } = nats.flagsOf('writer');
  return flags;
}

test.each([
  ['Cell.follow', (registers: RegisterClient) => new Cell(registers, 'orders.limits').follow()],
  ['listAndWatch', (registers: RegisterClient) => listAndWatch(registers, 'orders.*')],
])('%s throws if it may not subscribe to its inbox', async (_, loop) => {
  const connection = await connectClient(flagsWithoutPrefix(), 'writer');
  undo.add(() => connection.close());
  await expect(loop(createRegisters(connection))[Symbol.asyncIterator]().next()).rejects.toThrow(REASON);
});

test('stele once fails if it may not subscribe to its inbox', async () => {
  const flags = Object.entries(flagsWithoutPrefix()).flatMap(([key, value]) => [
    `--${key.replace(/[A-Z]/, '-$&').toLowerCase()}`,
    String(value),
  ]);
  const ended = await run(['once', 'report', '--scope', 'orders.jobs', ...flags, '--', 'echo', 'ran']);
  expect(ended).toMatchObject({ code: 125, stdout: '', stderr: expect.stringContaining(REASON) });
});
