import { describe, expect, test } from 'vitest';
import { createRegisters } from '../../../../src/index.ts';
import { longTest, sample } from '../../../support/long.ts';
import { sleep } from '../service/clients/sleep.ts';
import { inOutage, serve } from './outage.ts';

/* All times are simulated. */

const LATE_ANSWERS = [
  { timeoutMs: 60_000, delayMs: 1_500 },
  { timeoutMs: 5_000, delayMs: 4_500 },
];

longTest.each(LATE_ANSWERS)('many writes hear answers that take $delayMs ms', async ({ timeoutMs, delayMs }) => {
  const { outcomes, tookMs } = await inOutage('no member is up', async (connection) => {
    serve(connection, delayMs);
    const registers = createRegisters(connection, { timeoutMs });
    const startedMs = performance.now();
    const writes = await Promise.all(Array.from({ length: 550 }, (_, at) => registers.write(`a-${at}`, at)));
    return { outcomes: new Set(writes.map(({ outcome }) => outcome)), tookMs: performance.now() - startedMs };
  });
  expect(outcomes).toEqual(new Set(['won']));
  expect(tookMs).toBeLessThan(5_000);
});

describe('calls with a long timeout', () => {
  const CALLS = 300;
  const CASES = [
    ['NATS is down', 'write'],
    ['all members are frozen', 'read'],
  ] as const;

  test.each(sample(CASES, 1))('keep a bounded number of requests open while %s: %s', async (outage, kind) => {
    const open = await inOutage(outage, async (connection) => {
      const registers = createRegisters(connection, { timeoutMs: 60_000 });
      for (let at = 0; at < CALLS; at += 1) {
        void (kind === 'read' ? registers.read(`s${at}.a`) : registers.write(`s${at}.a`, at)).catch(() => undefined);
      }
      await sleep(6_000);
      return Object(connection).protocol.muxSubscriptions.size();
    });
    expect(open).toBeLessThanOrEqual(CALLS + 500);
  });
});

test('calls that waited through an outage end soon after it, although every answer is late', async () => {
  const { outcomes, tookMs } = await inOutage('all members are frozen', async (connection) => {
    const registers = createRegisters(connection, { timeoutMs: 60_000 });
    const writes = Promise.all(Array.from({ length: 200 }, (_, at) => registers.write(`a-${at}`, at)));
    await sleep(4_000);
    const returnedMs = performance.now();
    serve(connection, 1_500);
    return { outcomes: new Set((await writes).map(({ outcome }) => outcome)), tookMs: performance.now() - returnedMs };
  });
  expect(outcomes).toEqual(new Set(['won']));
  expect(tookMs).toBeLessThan(10_000);
});

test('a call that is held is retried soon if the calls before it are aborted', async () => {
  const tookMs = await inOutage('all members are frozen', async (connection) => {
    const registers = createRegisters(connection, { timeoutMs: 60_000 });
    const caller = new AbortController();
    const { signal } = caller;
    for (let at = 0; at < 500; at += 1) registers.write(`a-${at}`, at, { signal }).catch(() => undefined);
    const last = registers.write('last', 1);
    await sleep(1_500);
    caller.abort();
    serve(connection, 5);
    const returnedMs = performance.now();
    await last;
    return performance.now() - returnedMs;
  });
  expect(tookMs).toBeLessThan(500);
});

test('a call with a short timeout ends in time, behind thousands of patient calls', async () => {
  const { error, tookMs } = await inOutage('all members are frozen', async (connection) => {
    const registers = createRegisters(connection, { timeoutMs: 30_000 });
    const write = (name: string) => void registers.write(name, 1).catch(() => undefined);
    for (let at = 0; at < 2_100; at += 1) write(`a.${at}`);
    for (let at = 0; at < 25; at += 1) await sleep(100).then(() => write(`a.later-${at}`));
    const startedMs = performance.now();
    const error = await registers.write('a.hasty', 1, { timeoutMs: 1_000 }).catch(({ code }) => code);
    return { error, tookMs: performance.now() - startedMs };
  });
  expect(error).toBe('STELE_UNKNOWN');
  expect(tookMs).toBeLessThan(1_100);
});
