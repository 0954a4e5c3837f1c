import { getEventListeners } from 'node:events';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { lead, SharedLog } from '../../src/recipes/index.ts';
import { createMemoryRegisters, type TestRegisters } from '../../src/testing/index.ts';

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
])('a signal ends %s, and keeps no listener', async (_, call) => {
  const controller = new AbortController();
  const { signal } = controller;
  const waiting = call({ signal });
  await registers.write('b', 1);
  await nextTurn();
  controller.abort();
  await expect(waiting).rejects.toMatchObject(ABORTED);
  await expect(call({ signal })).rejects.toMatchObject(ABORTED);
  expect(getEventListeners(signal, 'abort')).toEqual([]);
});

test.each<Call>([
  ['ping', (options) => registers.ping('a', options)],
  ['readMany', (options) => run(registers.readMany(['a'], options))],
  ['hasMore', (options) => registers.list('>', options).hasMore()],
  ['a dry run of retire', (options) => registers.retire('a', { ...options, keep: '7d', dryRun: true })],
  ['read', (options) => registers.read('a', options)],
  ['write', (options) => registers.write('a', 1, options)],
  ['SharedLog.read', (options) => run(new SharedLog(registers, 'log').read(0, options))],
])('%s works with a signal until that aborts', async (_, call) => {
  const controller = new AbortController();
  const { signal } = controller;
  await call({ signal });
  controller.abort();
  await expect(call({ signal })).rejects.toMatchObject(ABORTED);
  expect(getEventListeners(signal, 'abort')).toEqual([]);
});

test.each<Call>([
  ['write', (options) => registers.write('a', 1, options)],
  ['watch', async (options) => run(registers.watch('>', options))],
  ['lead', (options) => lead(registers, 'a', () => 1, options)],
])('%s refuses an imitation of a signal that lacks throwIfAborted, before it sends anything', async (_, call) => {
  const signal = Object.assign(new EventTarget(), { aborted: false }) as AbortSignal;
  const refusal = { code: 'STELE_BAD_INPUT', message: expect.stringContaining('AbortSignal') };
  await expect(call({ signal })).rejects.toMatchObject(refusal);
  expect(await registers.list().hasMore()).toBe(false);
});
