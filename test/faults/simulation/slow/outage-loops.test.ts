import { describe, expect, test } from 'vitest';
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
