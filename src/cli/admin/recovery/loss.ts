import type { Store } from '../../../common/ports.ts';
import type { MemberId } from '../../../protocol/ballot.ts';
import { NO_EPOCH } from '../../../protocol/epochs.ts';
import { majority } from '../../../protocol/quorum.ts';

/** What a remaining store knows about its cluster. */
export type Left = Pick<Store, 'identity' | 'commits' | 'peers' | 'followed' | 'enrolled' | 'isSealed'>;

/** A member whose journal, or the end of it, is lost. */
export interface Lost {
  readonly member: MemberId;
  /** The last commit whose decisions the remaining stores have. */
  readonly seen: number;
  /** The last commit that they know of. There may have been later ones. */
  readonly heard: number;
}

/** The registers that the remaining stores of a cluster may lack. */
export interface Loss {
  /** Whether the remaining stores have every decided register, because they are a majority. */
  readonly isNone: boolean;
  /** Whether their epoch may have ended, so that members which they do not know may have decided more. */
  readonly mayHaveEnded: boolean;
  readonly lost: readonly Lost[];
  /**
   * The known commits that were not compared with these stores. It is no number of missing registers: the stores may
   * have voted for all of them, and there may have been later commits.
   */
  readonly unseen: number;
}

/**
 * Computes what the remaining stores may lack. Registers that were decided without them are in the journals of a
 * majority, all of them lost, and so in the unseen part of each.
 * @param counts whether a store can stand for its member. The others still show a later epoch, a seal or an old copy.
 */
export function lossOf<One extends Left>(stores: readonly One[], counts: (store: One) => boolean = () => true): Loss {
  const epoch = Math.max(...stores.map(({ identity }) => identity.epoch));
  const latest = stores.filter(({ identity }) => identity.epoch === epoch);
  const voters = latest.filter(({ enrolled }) => enrolled && epoch !== NO_EPOCH);
  const members = latest[0]?.identity.members ?? [];
  const lost = members.flatMap((member) => {
    const copies = voters.filter(({ identity }) => identity.member === member);
    const own = copies.map(({ commits }) => commits);
    const named = [
      ...copies.map(({ identity }) => identity),
      ...latest.flatMap(({ peers }) => peers.get(member) ?? []),
    ];
    // A replaced store had another journal.
    const isOfStore = (one: { readonly storeId: string }) => named.some(({ storeId }) => storeId === one.storeId);
    const records = stores.flatMap(({ peers }) => peers.get(member) ?? []).filter(isOfStore);
    const positions = stores.flatMap(({ followed }) => followed.get(member) ?? []).filter(isOfStore);
    const seen = Math.max(0, ...own, ...positions.map(({ commit }) => commit));
    const heard = Math.max(seen, ...records.map(({ commits }) => commits));
    // An old copy of a store lacks its end.
    return copies.some((copy) => copy.commits === heard && counts(copy)) ? [] : [{ member, seen, heard }];
  });
  const needed = majority(members.length);
  const unseen = lost.map(({ seen, heard }) => heard - seen).sort((a, b) => b - a)[needed - 1] ?? 0;
  // An epoch ends when a majority is sealed, as each lost store may have been.
  const sealed = voters.filter(({ isSealed }) => isSealed).map(({ identity }) => identity);
  const isNone = members.length > 0 && new Set([...lost, ...sealed].map(({ member }) => member)).size < needed;
  return { isNone, mayHaveEnded: !isNone && sealed.length > 0, lost, unseen };
}
