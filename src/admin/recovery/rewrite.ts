import { basename, resolve } from 'node:path';
import { BadInputError } from '../../contract/errors.ts';
import { Follower } from '../../follow/follower.ts';
import { JournalPages } from '../../follow/journal-pages.ts';
import type { Source } from '../../follow/source.ts';
import type { Store } from '../../ports.ts';
import type { MemberId } from '../../protocol/ballot.ts';
import { NO_EPOCH } from '../../protocol/epochs.ts';
import { majority } from '../../protocol/quorum.ts';
import { entriesAfter } from '../../protocol/retirement-log.ts';
import { openStore } from '../../store/open.ts';
import { type Guard, restoreStores } from '../../store/restore.ts';
import type { SavedRegister } from '../../store/restored-registers.ts';
import { statesIn } from '../backup/backup-file.ts';
import { nameOfNewCluster } from './new-cluster.ts';
import { savedIn } from './saved-registers.ts';

export interface RewriteOptions {
  /** The directories of the remaining stores. Their members must be stopped. */
  readonly from: readonly string[];
  /** The directories for the new stores. The last part of each is the id of its member. */
  readonly to: readonly string[];
  /** The first part of the name of the new cluster. */
  readonly cluster: string;
  /** Receives the number of copied states, and the completed part, from 0 to 1. */
  readonly onProgress: (states: number, share: number) => void;
  readonly guard?: Guard;
}

/** A cluster that was created from the rest of another one. */
export interface Rewritten {
  readonly cluster: string;
  readonly members: readonly { readonly member: MemberId; readonly data: string }[];
  readonly registers: number;
  readonly loss: Loss;
}

/**
 * Creates all stores of a new cluster from the remaining stores of an old one, or none. The old ones keep their
 * registers.
 * @throws BadInputError if they are not from one cluster.
 * @throws as `openStore` and `restoreStores`.
 */
export async function rewriteMembers({
  from,
  to,
  cluster: first,
  onProgress,
  guard,
}: RewriteOptions): Promise<Rewritten> {
  const members = to.map((dataDir) => ({ member: basename(resolve(dataDir)), data: resolve(dataDir) }));
  const ids = members.map(({ member }) => member);
  const stores: Store[] = [];
  try {
    for (const dataDir of from) stores.push(await openStore({ dataDir }));
    requireOneCluster(stores);
    const sources = stores.map(({ identity: { storeId, incarnation } }) => `${storeId} ${incarnation}`);
    const cluster = nameOfNewCluster(first, sources);
    const entries = await entriesOf(stores);
    let states = 0;
    const onPageOf = (at: number) => (count: number, share: number) => {
      states += count;
      onProgress(states, (at + share) / members.length);
    };
    // Only some of the members would look like a cluster that has lost the others.
    const { registers } = await restoreStores(
      members.map(({ member, data }, at) => ({
        options: { dataDir: data, member, members: ids, cluster },
        entries,
        registers: registersOf(stores, onPageOf(at)),
      })),
      guard,
    );
    return { cluster, members, registers, loss: lossOf(stores) };
  } finally {
    await Promise.all(stores.map((store) => store.close()));
  }
}

function requireOneCluster(stores: readonly Store[]): void {
  const clusters = [...new Set(stores.map(({ identity }) => identity.cluster))];
  if (clusters.length === 1) return;
  throw new BadInputError(`These stores are of different clusters: ${clusters.join(', ')}. Nothing was created.`);
}

/** Reads the registers of the stores. */
async function* registersOf(
  stores: readonly Store[],
  onPage: (states: number, share: number) => void,
): AsyncGenerator<readonly SavedRegister[]> {
  for (const [at, store] of stores.entries()) {
    for await (const page of new Follower(sourceOf(store), { withProposals: true }).pages()) {
      yield savedIn(page);
      onPage(statesIn(page), (at + page.next.commit / Math.max(1, store.commits)) / stores.length);
    }
  }
}

/** Loads the entries of the log of retirement from all stores, until none of them has any of the next ones. */
async function entriesOf(stores: readonly Store[]): Promise<readonly SavedRegister[]> {
  const entries: SavedRegister[] = [];
  for (let after = 0, found = -1; found < entries.length; ) {
    found = entries.length;
    const names = entriesAfter(after);
    for (const store of stores) {
      for (const [name, { accepted, decided }] of await store.load(names)) {
        if (accepted !== null) entries.push({ name, epoch: store.identity.epoch, accepted, decided });
      }
    }
    after += names.length;
  }
  return entries;
}

/** Returns the journal of a store whose member does not run. */
function sourceOf(store: Store): Source {
  const { identity, commits } = store;
  const credentials = () => ({ ...identity, session: '', commits });
  const pages = new JournalPages(
    { store, transport: { payloadBytesMax: Number.POSITIVE_INFINITY }, credentials, fail: () => undefined },
    { journalEnd: { commit: commits, openingsAfter: commits, incarnation: 0, opening: 0 } },
  );
  return (pull) => pages.read(pull);
}

type Left = Pick<Store, 'identity' | 'commits' | 'peers' | 'followed' | 'enrolled' | 'isSealed'>;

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
 * @param stores at least one.
 */
export function lossOf(stores: readonly Left[]): Loss {
  const epoch = Math.max(...stores.map(({ identity }) => identity.epoch));
  const latest = stores.filter(({ identity }) => identity.epoch === epoch);
  const voters = latest.filter(({ enrolled }) => enrolled && epoch !== NO_EPOCH);
  const members = latest[0]?.identity.members ?? [];
  const lost = members.flatMap((member) => {
    const own = voters.filter(({ identity }) => identity.member === member).map(({ commits }) => commits);
    const records = latest.flatMap(({ peers }) => peers.get(member) ?? []);
    // A replaced store had another journal.
    const marks = stores
      .flatMap(({ followed }) => followed.get(member) ?? [])
      .filter(({ storeId }) => records.some((record) => record.storeId === storeId));
    const seen = Math.max(0, ...own, ...marks.map(({ commit }) => commit));
    const heard = Math.max(seen, ...records.map(({ commits }) => commits));
    // An old copy of a store lacks its end.
    return own.includes(heard) ? [] : [{ member, seen, heard }];
  });
  const needed = majority(members.length);
  const unseen = lost.map(({ seen, heard }) => heard - seen).sort((a, b) => b - a)[needed - 1] ?? 0;
  // An epoch ends when a majority is sealed, as each lost store may have been.
  const sealed = voters.filter(({ isSealed }) => isSealed).map(({ identity }) => identity);
  const isNone = new Set([...lost, ...sealed].map(({ member }) => member)).size < needed;
  return { isNone, mayHaveEnded: !isNone && sealed.length > 0, lost, unseen };
}

/** Describes what may be missing, for the operator. */
export function describeLoss({ isNone, mayHaveEnded, lost }: Loss): string {
  if (isNone) return 'Nothing is missing, unless one of these stores is an old copy: they are a majority.';
  if (mayHaveEnded) {
    return 'These stores stopped voting during a change of members. Registers that were decided without them, also by later members, are missing. They cannot tell whether there are any.';
  }
  const names = lost.map(({ member }) => member).join(', ');
  const checked = lost.map(({ member, seen, heard }) => `of ${member} up to commit ${seen} of at least ${heard}`);
  return `The stores of ${names} are lost. A register is missing only if it was decided without the remaining members: while they were down, cut off or behind, or in the last moment. These stores cannot tell whether that happened. They had checked the journal ${checked.join(', ')}; this check runs seconds behind the writes.`;
}
