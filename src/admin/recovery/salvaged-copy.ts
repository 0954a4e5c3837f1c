import { setImmediate as nextTurn } from 'node:timers/promises';
import { replicasOf } from '../../follow/journal-pages.ts';
import { JOURNAL_START, PULLED_REGISTERS_MAX, type Pulled, type PulledRegister } from '../../formats/journal.ts';
import { NO_EPOCH, UNKNOWN_STORE } from '../../protocol/epochs.ts';
import type { DamagedStore } from '../../store/salvage/damaged-store.ts';
import type { Copy } from './one-cluster.ts';
import { isSilent, type Witnesses } from './witnesses.ts';

/** A page ends once its values have this size. */
const PAGE_BYTES = 262_144;
/** The votes of a store without an identity rank below those of every epoch. */
const NOBODY = { cluster: '', member: '', storeId: UNKNOWN_STORE, incarnation: 0, epoch: NO_EPOCH };

/**
 * Reads a damaged store as if it were a backup. These pages are never written to a file, where they would count as all
 * votes of a member. They also have the registers without a readable proposal, for their names.
 */
export function salvagedCopyOf(store: DamagedStore, witnesses: Witnesses): Copy {
  const { dataDir, facts, commits, states } = store;
  const sender = { ...(facts?.identity ?? NOBODY), session: 'stopped', commits };
  // An earlier vote may be of an earlier epoch, and outrank the chosen value. So it is only the last resort.
  const withoutEarlierVote = (state: PulledRegister) =>
    !state.decided && isSilent(store, state.name) && witnesses.knowVotesOn(state.name)
      ? { ...state, accepted: null }
      : state;
  async function* pages(): AsyncGenerator<Pulled> {
    yield { type: 'pulled', sender, replicas: facts && replicasOf(facts), next: JOURNAL_START, registers: [] };
    let registers: PulledRegister[] = [];
    let bytes = 0;
    for (const { commit, states: some } of states.read()) {
      for (const state of some) {
        registers.push(withoutEarlierVote(state));
        bytes += state.accepted?.proposal.value.length ?? 0;
      }
      if (registers.length < PULLED_REGISTERS_MAX && bytes < PAGE_BYTES) continue;
      yield { type: 'pulled', sender, next: { commit, skip: 0 }, registers };
      [registers, bytes] = [[], 0];
      // Reading blocks the thread, so a signal would have to wait.
      await nextTurn();
    }
    yield { type: 'pulled', sender, next: { commit: commits, skip: 0 }, registers };
  }
  return { path: dataDir, pages };
}
