import { setImmediate as nextTurn } from 'node:timers/promises';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { SharedLog } from '../../src/recipes/index.ts';
import { createMemoryRegisters, type TestRegisters } from '../../src/testing/index.ts';
import { polyfilledController } from '../support/polyfilled-signal.ts';

type Call = [name: string, call: (options: { signal: AbortSignal }) => Promise<unknown>];

let registers: TestRegisters;
beforeEach(() => {
  registers = createMemoryRegisters();
});
afterEach(() => registers[Symbol.asyncDispose]());

const ABORTED = { name: 'AbortError' };

async function run(items: AsyncIterable<unknown>): Promise<void> {
  for await (const _ of items);
}

test.each<Call>([
  ['waitFor', (options) => registers.waitFor('a', options)],
  ['answerPings', (options) => registers.answerPings('a', options)],
  ['watch', async (options) => run(registers.watch('>', options))],
  ['decisions', async (options) => run(registers.decisions(options))],
])('a polyfilled signal ends %s, and keeps no listener', async (_, call) => {
  const { signal, abort, listeners } = polyfilledController();
  const waiting = call({ signal });
  await registers.write('b', 1);
  await nextTurn();
  abort();
  await expect(waiting).rejects.toMatchObject(ABORTED);
  await expect(call({ signal })).rejects.toMatchObject(ABORTED);
  expect(listeners()).toBe(0);
});

test.each<Call>([
  ['ping', (options) => registers.ping('a', options)],
  ['readMany', (options) => run(registers.readMany(['a'], options))],
  ['hasMore', (options) => registers.list('>', options).hasMore()],
  ['a dry run of retire', (options) => registers.retire('a', { ...options, keep: '7d', dryRun: true })],
  ['read', (options) => registers.read('a', options)],
  ['write', (options) => registers.write('a', 1, options)],
  ['SharedLog.read', (options) => run(new SharedLog(registers, 'log').read(0, options))],
])('%s works with a polyfilled signal until that aborts', async (_, call) => {
  const { signal, abort, listeners } = polyfilledController();
  await call({ signal });
  abort();
  await expect(call({ signal })).rejects.toMatchObject(ABORTED);
  expect(listeners()).toBe(0);
});
