import { checkHistory } from '../../history/check.ts';
import { type Call, formatCall, isSame, type Violation, type WriteCall } from '../../history/history.ts';
import type { Recorder } from './recorder.ts';

/**
 * Checks what clients were told, in the simulation and in torture. `checkHistory` has the three guarantees,
 * linearizability and complete lists. It takes a refusal to be about one request, as it is for a plain client.
 */
export function check(recorder: Recorder): Violation[] {
  const { calls, refusals, listings, violations } = recorder;
  return [
    ...refusals.flatMap((refusal) => checkRefusal(refusal, calls)),
    ...checkHistory(recorder),
    ...listings.flatMap((listing) => checkListed(listing, calls)),
    ...violations,
  ];
}

/**
 * A refusal by the library is about the write: all its attempts, and all calls with its operation id so far. The write
 * may take effect only through a call that is made afterwards.
 */
function checkRefusal(refusal: WriteCall, all: readonly Call[]): Violation[] {
  const { register, proposal, returnedAt = 0 } = refusal;
  const calls = all.filter((call) => call.register === register);
  const witness = calls.find(({ seen }) => seen !== undefined && isSame(seen, proposal));
  if (witness === undefined) return [];
  const isSentAgain = calls.some(
    (call) =>
      call.kind === 'write' &&
      isSame(call.proposal, proposal) &&
      call.outcome !== 'refused' &&
      call.invokedAt > returnedAt &&
      call.invokedAt < (witness.returnedAt ?? 0),
  );
  if (isSentAgain) return [];
  const detail = `${formatCall(refusal)}; but ${formatCall(witness)}`;
  return [{ property: 'a refused write never takes effect', register, detail }];
}

/** A register that a list has is decided, so no later read finds it empty. */
function checkListed({ client, returnedAt, registers }: Recorder['listings'][number], calls: readonly Call[]) {
  const read = calls.find(
    (call) => call.outcome === 'empty' && call.invokedAt > returnedAt && registers.has(call.register),
  );
  if (read === undefined) return [];
  const detail = `${client} listed it by ${returnedAt}; ${formatCall(read)}`;
  return [{ property: 'a list has only decided registers', register: read.register, detail }];
}
