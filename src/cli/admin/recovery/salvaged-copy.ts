import { setImmediate as nextTurn } from 'node:timers/promises';
import {
  JOURNAL_START,
  PULLED_REGISTERS_MAX,
  type Pulled,
  type PulledRegister,
} from '../../../common/formats/journal.ts';
import { replicasOf } from '../../../node/follow/journal-pages.ts';
import { NO_EPOCH, UNKNOWN_STORE } from '../../../protocol/epochs.ts';
import { isRetirementEntry } from '../../../protocol/register.ts';
import type { DamagedStore } from '../../../store/salvage/damaged-store.ts';
import type { LastState } from '../../../store/salvage/latest-states.ts';
import type { Copy } from './one-cluster.ts';
import { type Finding, findingOn, isLastResort, type Witnesses } from './salvage-verdict.ts';

/** A batch ends once its values have this size. */
const BATCH_BYTES = 262_144;
/** The votes of a store without an identity rank below those of every epoch. */
const NOBODY = { cluster: '', member: '', storeId: UNKNOWN_STORE, incarnation: 0, epoch: NO_EPOCH };

/**
 * Reads a damaged store as if it were a backup. These pages are never written to a file, where they would count as all
 * votes of a member. They also have the registers without a readable proposal, for their names.
 * @param findings those of `examine`, once they are known.
 */
export function salvagedCopyOf(
  store: DamagedStore,
  witnesses: Witnesses,
  findings?: ReadonlyMap<string, Finding>,
): Copy {
  const { dataDir, facts, commits } = store;
  const sender = { ...(facts?.identity ?? NOBODY), session: 'stopped', commits };
  const isOutranked = ({ name, commit, decided }: LastState) =>
    !decided && isLastResort(store, name, commit, () => findings?.get(name) ?? findingOn(witnesses, name));
  async function* pages(): AsyncGenerator<Pulled> {
    yield { type: 'pulled', sender, replicas: facts && replicasOf(facts), next: JOURNAL_START, registers: [] };
    for await (const { states, last } of batchesOf(store)) {
      const page = { type: 'pulled', sender, next: { commit: last, skip: 0 } } as const;
      const outranked = new Set(states.filter(isOutranked));
      yield { ...page, registers: states.filter((state) => !outranked.has(state)) };
      if (outranked.size > 0) yield { ...page, sender: { ...sender, epoch: NO_EPOCH }, registers: [...outranked] };
    }
  }
  return { path: dataDir, pages };
}

/** Reads the last states of a store in batches, each with its last commit. */
export async function* batchesOf(store: DamagedStore): AsyncGenerator<{ states: LastState[]; last: number }> {
  let states: LastState[] = [];
  let bytes = 0;
  for (const { commit, states: some } of store.states.read()) {
    for (const state of some) {
      states.push(state);
      bytes += state.accepted?.proposal.value.length ?? 0;
    }
    if (states.length < PULLED_REGISTERS_MAX && bytes < BATCH_BYTES) continue;
    yield { states, last: commit };
    [states, bytes] = [[], 0];
    // Reading blocks the thread, so a signal would have to wait.
    await nextTurn();
  }
  yield { states, last: store.commits };
}

/**
 * Leaves out the undecided entries of the log of retirement from earlier epochs, where the votes of a majority are known.
 * The merge would apply such an entry although it has lost, and so remove live registers.
 */
export function withoutLostRules(copies: readonly Copy[], witnesses: Witnesses): Copy[] {
  const hasLost = ({ name, decided }: PulledRegister) =>
    !decided && isRetirementEntry(name) && findingOn(witnesses, name) === 'heard';
  return copies.map(({ path, pages }) => ({
    path,
    async *pages() {
      for await (const page of pages()) {
        const isEarlier = page.sender.epoch < witnesses.epoch;
        yield isEarlier ? { ...page, registers: page.registers.filter((register) => !hasLost(register)) } : page;
      }
    },
  }));
}
