import type { Choice, Epoch } from '../../../protocol/epochs.ts';
import { followedBy } from '../../follow/source.ts';
import type { MemberContext } from '../../roles/context.ts';

/**
 * Moves a store into an epoch, once it holds everything that the epoch begins with. From then on it skips the journals
 * that the epoch was collected from.
 * @param choice how the epoch was chosen, if that is known.
 */
export async function enterEpoch(
  { store, rules, reach }: Pick<MemberContext, 'store' | 'rules' | 'reach'>,
  epoch: Epoch,
  choice?: Choice,
): Promise<void> {
  reach?.('entering: ready');
  await store.enter(epoch);
  reach?.('entering: saved');
  // Skip those journals only now. After an earlier crash, the store could copy from an older epoch, and drop adopted
  // states.
  for (const { member, storeId, commit } of choice ? rules.heldJournals(choice, store.identity.member) : []) {
    if (commit > followedBy(store, { member, storeId })) store.noteFollowed(member, { storeId, commit });
  }
}
