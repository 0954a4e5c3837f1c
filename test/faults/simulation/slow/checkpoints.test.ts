import { expect, test } from 'vitest';
import { offer } from '../../../../bench/arrivals.ts';
import { createRegisters, UnknownOutcomeError } from '../../../../src/index.ts';
import { sample } from '../../../support/long.ts';
import { Checkpoints } from '../checkpoints.ts';
import { withCaller } from '../latency/caller.ts';

/* Large values fill the log of a store within a few commits. Its checkpoints then triple the time of every other one. */

const SYNC_MS = 300;
const FLOOD_MS = 30_000;
const FLOODS = [
  { kib: 60, perSecond: 70, winsPerSecond: 28 },
  { kib: 16, perSecond: 240, winsPerSecond: 110 },
];

test.each(sample(FLOODS, 1))(
  'in a flood of $kib KiB on slow disks, callers learn what was decided',
  async ({ kib, perSecond, winsPerSecond }) => {
    const value = new Uint8Array(kib * 1_024);
    const ended = { won: 0, unknown: 0 };
    await withCaller(1, async ({ members, nats }) => {
      for (const member of members) member.slowDown(SYNC_MS, new Checkpoints());
      const clients = await Promise.all(Array.from({ length: 4 }, async () => createRegisters(await nats.connect())));
      await offer({ perSecond, warmupMs: 0, durationMs: FLOOD_MS }, async (at) => {
        try {
          await clients[at % clients.length]?.write(`flood.${at}`, value);
          ended.won += 1;
        } catch (error) {
          if (UnknownOutcomeError.is(error)) ended.unknown += 1;
        }
      });
    });
    expect(ended.unknown / ended.won).toBeLessThan(0.05);
    expect((1_000 * ended.won) / FLOOD_MS).toBeGreaterThan(winsPerSecond);
  },
);
