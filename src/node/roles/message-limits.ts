import { VALUE_AROUND_BYTES } from '../../common/nats-libraries/sending.ts';
import type { Transport } from '../../common/ports.ts';
import type { Settings } from '../../common/settings.ts';
import type { Ballot } from '../../protocol/ballot.ts';
import type { FastAccepted } from '../../protocol/messages.ts';
import type { BatchLimits } from './flow/batch-queue.ts';
import type { BatchWindow } from './flow/batch-window.ts';

type Room = Pick<Transport, 'payloadBytesMax'>;

/** An upper bound for the bytes around one write in a message, and for a refusal in the answer, without its name. */
export const ENTRY_OVERHEAD_BYTES = 128;

/** Returns whether a value fits into a message between members at present. */
export function fitsMessage(valueBytes: number, { payloadBytesMax }: Room): boolean {
  return valueBytes <= payloadBytesMax - VALUE_AROUND_BYTES;
}

/** Returns the most bytes that the writes of a fast accept may take at present. A fast accept cannot be split. */
export function batchBytesMaxOf(settings: Settings, { payloadBytesMax }: Room): number {
  return Math.min(settings.batchBytesMax, payloadBytesMax - VALUE_AROUND_BYTES);
}

/** Returns the limits for fast accepts. Each is sent as one message, and so must fit into one payload. */
export function fastAcceptLimits(settings: Settings, room: Room, batchWindow: BatchWindow): BatchLimits {
  const { openingsInFlightMax, fullBatchesInFlightMax } = settings;
  return {
    batchesInFlightMax: openingsInFlightMax,
    fullBatchesInFlightMax,
    get batchRegistersMax() {
      return batchWindow.batchRegistersMax;
    },
    get batchBytesMax() {
      return batchBytesMaxOf(settings, room);
    },
  };
}

/** Returns the limits for rounds with both phases. */
export function roundLimits(settings: Settings, batchWindow: BatchWindow): BatchLimits {
  const { batchesInFlightMax, fullBatchesInFlightMax, batchBytesMax } = settings;
  return {
    batchesInFlightMax,
    fullBatchesInFlightMax,
    batchBytesMax,
    get batchRegistersMax() {
      return batchWindow.batchRegistersMax;
    },
  };
}

/**
 * Shrinks the answer to a fast accept to a number of bytes. The transport cannot split it, and its decisions
 * carry values that the fast accept did not. A decision that does not fit is reported as a mere rejection,
 * and the next round finds it.
 */
export function fittingFastAccepted(
  { number, refusals }: FastAccepted,
  fastAccept: Ballot,
  bytesMax: number,
): FastAccepted {
  let bytes = refusals.reduce((sum, { name }) => sum + ENTRY_OVERHEAD_BYTES + name.length, 0);
  const fitting = refusals.map((refusal): FastAccepted['refusals'][number] => {
    if (refusal.type !== 'decided') return refusal;
    const { ballot, proposal } = refusal.decision;
    const more = proposal.opId.length + proposal.value.length;
    if (bytes + more > bytesMax) return { type: 'rejected', name: refusal.name, ballot: fastAccept, promised: ballot };
    bytes += more;
    return refusal;
  });
  return { number, refusals: fitting };
}
