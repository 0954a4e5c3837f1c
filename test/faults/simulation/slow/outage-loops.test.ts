import { headers } from 'nats';
import { describe, expect, test } from 'vitest';
import { OUTCOME_HEADER } from '../../../../src/common/contract/headers.ts';
import { createRegisters, type Registers } from '../../../../src/index.ts';
import { IS_LONG } from '../../../support/long.ts';
import { sleep } from '../service/clients/sleep.ts';
import { inOutage, OUTAGES, serve } from './outage.ts';

/* All times are simulated. */

describe('a loop ends within a few timeouts', () => {
  const TIMEOUT_MS = 1_500;
  const names = (length: number, separator = '.') => Array.from({ length }, (_, at) => `a${separator}${at}`);
  const writes = (length: number, bytes: number) => (registers: Registers) =>
    registers.writeMany(names(length).map((name) => ({ name, value: new Uint8Array(bytes) })));
  const LOOPS = [
    { loop: 'reads', length: 300, begin: (registers: Registers) => registers.readMany(names(300)) },
    { loop: 'small writes', length: 300, begin: writes(300, 1) },
    {
      loop: 'reads without a scope',
      length: 300,
      begin: (registers: Registers) => registers.readMany(names(300, '-')),
    },
    { loop: 'reads', length: 2_000, begin: (registers: Registers) => registers.readMany(names(2_000)) },
    { loop: 'small writes', length: 3_000, begin: writes(3_000, 1) },
    { loop: 'large writes', length: 300, begin: writes(300, 60_000) },
  ];
  const CASES = LOOPS.flatMap((loop) => OUTAGES.map((outage) => ({ ...loop, outage })));

  // Where no member is up, a call makes ten times as many attempts.
  const isQuick = ({ length, outage }: (typeof CASES)[number]) => length === 300 && outage !== 'no member is up';

  test.each(IS_LONG ? CASES : CASES.filter(isQuick))(
    'with $length $loop, while $outage',
    async ({ outage, begin, length }) => {
      const { outcomes, tookMs } = await inOutage(outage, async (connection) => {
        const startedMs = performance.now();
        const outcomes: string[] = [];
        for await (const { outcome } of begin(createRegisters(connection, { timeoutMs: TIMEOUT_MS }))) {
          outcomes.push(outcome);
        }
        return { outcomes, tookMs: performance.now() - startedMs };
      });
      expect(outcomes).toEqual(Array(length).fill('failed'));
      expect(tookMs).toBeLessThan(3.5 * TIMEOUT_MS);
    },
  );
});

test('a loop goes on when the members return, and only what ran out of time has failed', async () => {
  const outcomes = await inOutage('all members are frozen', async (connection) => {
    void sleep(1_600).then(() => serve(connection, 5));
    const entries = Array.from({ length: 400 }, (_, at) => ({ name: `a-${at}`, value: at }));
    const outcomes: string[] = [];
    for await (const { outcome } of createRegisters(connection, { timeoutMs: 1_500 }).writeMany(entries)) {
      outcomes.push(outcome);
    }
    return outcomes;
  });
  expect(outcomes).toEqual([...Array(200).fill('failed'), ...Array(200).fill('won')]);
});

test.each([
  { what: 'some are still answered', delayOf: (at: number) => (at % 10 === 0 ? 5 : undefined), timeoutsMax: 5 },
  { what: 'the last answer was slow', delayOf: (at: number) => [5, 5, 5, 400][at], timeoutsMax: 8 },
])('reads of large values end within a few timeouts if $what', async ({ delayOf, timeoutsMax }) => {
  const tookMs = await inOutage('all members are frozen', async (connection) => {
    const decided = headers();
    decided.set(OUTCOME_HEADER, 'decided');
    connection.subscribe('register.read.*', {
      callback: (_, request) => {
        const delayMs = delayOf(Number(request.subject.split('-')[1]));
        if (delayMs !== undefined)
          setTimeout(() => request.respond(new Uint8Array(8_000), { headers: decided }), delayMs);
      },
    });
    const startedMs = performance.now();
    const names = Array.from({ length: 600 }, (_, at) => `a-${at}`);
    for await (const _ of createRegisters(connection, { timeoutMs: 500 }).readMany(names));
    return performance.now() - startedMs;
  });
  expect(tookMs / 500).toBeLessThan(timeoutsMax);
});
