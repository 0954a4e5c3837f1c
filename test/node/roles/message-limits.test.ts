import { describe, expect, test } from 'vitest';
import { DEFAULT_SETTINGS } from '../../../src/common/settings.ts';
import { BatchWindow } from '../../../src/node/roles/flow/batch-window.ts';
import {
  ENTRY_OVERHEAD_BYTES,
  fastAcceptLimits,
  fitsMessage,
  fittingFastAccepted,
} from '../../../src/node/roles/message-limits.ts';
import type { FastAccepted } from '../../../src/protocol/messages.ts';
import { ManualClock } from '../../support/member/manual-clock.ts';
import { ballotOf } from '../../support/paxos.ts';

const BATCH_WINDOW = new BatchWindow({
  timeouts: { phaseMs: DEFAULT_SETTINGS.phaseTimeoutMs, batchSavingMs: 0 },
  clock: new ManualClock(),
  settings: { ...DEFAULT_SETTINGS, batchRegistersMax: 100 },
});

test('a batch has no more bytes than is set, nor than one message carries now, with room for what is around it', () => {
  const transport = { payloadBytesMax: 1_048_576 };
  const limits = fastAcceptLimits({ ...DEFAULT_SETTINGS, batchBytesMax: 100_000 }, transport, BATCH_WINDOW);
  expect(limits.batchBytesMax).toBe(100_000);
  transport.payloadBytesMax = 50_000;
  expect(limits.batchBytesMax).toBeLessThan(50_000 - 1_000);
  expect(limits.batchBytesMax).toBeGreaterThan(40_000);
});

test('a value can be told where a batch of it alone could be, and not where it is one byte longer', () => {
  const transport = { payloadBytesMax: 50_000 };
  const { batchBytesMax } = fastAcceptLimits(DEFAULT_SETTINGS, transport, BATCH_WINDOW);
  expect([0, 1].map((more) => fitsMessage(batchBytesMax + more, transport))).toEqual([true, false]);
});

test('as many fast accepts are under way as is set, and as many full ones', () => {
  const settings = { ...DEFAULT_SETTINGS, openingsInFlightMax: 7, fullBatchesInFlightMax: 5 };
  const limits = fastAcceptLimits(settings, { payloadBytesMax: 1_048_576 }, BATCH_WINDOW);
  expect(limits).toMatchObject({ batchesInFlightMax: 7, fullBatchesInFlightMax: 5 });
});

/** A decision that counts as so many bytes. */
function decisionOf(bytes: number) {
  const opId = 'x'.repeat(30);
  return {
    ballot: ballotOf(4, 'n2'),
    proposal: { opId, value: new Uint8Array(bytes - ENTRY_OVERHEAD_BYTES - opId.length) },
  };
}

describe('an answer to a fast accept that has to fit', () => {
  const FAST_ACCEPT = ballotOf(0, 'n1');
  const NAME = 'n'.repeat(72);
  /** What a refusal takes beside its decision: 200 bytes. */
  const decided = (bytes: number): FastAccepted['refusals'][number] => ({
    type: 'decided',
    name: NAME,
    decision: decisionOf(bytes + ENTRY_OVERHEAD_BYTES),
  });
  const types = (bytesMax: number, ...refusals: FastAccepted['refusals'][number][]) =>
    fittingFastAccepted({ number: 3, refusals }, FAST_ACCEPT, bytesMax).refusals.map(({ type }) => type);

  test('carries decisions to the last byte, of which every refusal and every id takes some', () => {
    expect(types(1_000, decided(300), decided(300))).toEqual(['decided', 'decided']);
    expect(types(999, decided(300), decided(300))).toEqual(['decided', 'rejected']);
  });

  test('passes over a decision that is too large for one that still fits', () => {
    expect(types(1_000, decided(300), decided(500), decided(100))).toEqual(['decided', 'rejected', 'decided']);
  });

  test('leaves a refusal that is no decision as it is', () => {
    const rejected = { type: 'rejected', name: NAME, ballot: FAST_ACCEPT, promised: ballotOf(9, 'n3') } as const;
    expect(fittingFastAccepted({ number: 3, refusals: [rejected] }, FAST_ACCEPT, 1).refusals).toEqual([rejected]);
  });
});
