import type { MemberId } from '../../protocol/ballot.ts';
import type { DecidedReply, Write } from '../../protocol/messages.ts';
import type { Messenger } from './messenger.ts';
import type { Requests } from './requests.ts';

export interface PassedWritesParts {
  readonly requests: Pick<Requests, 'writePassed'>;
  readonly messenger: Pick<Messenger, 'addForwarder'>;
  readonly regions: { readonly isFastPath: boolean };
}

/**
 * Carries out the writes that another member has passed to this one: see `Forwarder`. All fast accepts name that member as a
 * forwarder meanwhile.
 * @param respond gets the decisions that the sender may have missed, once all writes are over. If some were refused it
 * also gets an empty list, which tells the sender to propose them itself.
 */
export function takePassedWrites(
  { requests, messenger, regions }: PassedWritesParts,
  from: MemberId,
  writes: readonly Write[],
  respond: (replies: readonly DecidedReply[]) => void,
): void {
  if (!regions.isFastPath || writes.length === 0) {
    respond([]);
    return;
  }
  const removeForwarder = messenger.addForwarder(from);
  const decided: DecidedReply[] = [];
  let left = writes.length;
  let isDeclined = false;
  const finish = () => {
    removeForwarder();
    if (decided.length > 0) respond(decided);
    if (isDeclined) respond([]);
  };
  for (const { name, proposal } of writes) {
    requests.writePassed(name, proposal, (result) => {
      // After `unknown` the fast accept goes on, and its votes still reach the sender.
      if (result === undefined || !('decision' in result)) isDeclined ||= result?.outcome !== 'unknown';
      // If this member has just got that very proposal chosen, it tells all members, and the value need not travel again.
      else if (result.decision.proposal !== proposal)
        decided.push({ type: 'decided', name, decision: result.decision });
      left -= 1;
      if (left === 0) finish();
    });
  }
}
