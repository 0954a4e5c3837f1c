import { basename, resolve } from 'node:path';
import { BadInputError } from '../../contract/errors.ts';
import type { Store } from '../../ports.ts';
import type { MemberId } from '../../protocol/ballot.ts';
import { isOfEpochs } from '../../protocol/epochs.ts';
import { majority } from '../../protocol/quorum.ts';
import { openStore } from '../../store/open.ts';
import { restoreStores, type SavedRegister } from '../../store/restore.ts';
import { orNothing } from '../interruption.ts';
import { nameOfNewCluster } from './new-cluster.ts';

export interface RewriteOptions {
  /** The directories of the remaining stores. Their members must be stopped. */
  readonly from: readonly string[];
  /** The directories for the new stores. The last part of each is the id of its member. */
  readonly to: readonly string[];
  /** The first part of the name of the new cluster. */
  readonly cluster: string;
  /** Receives the number of copied states, and the completed part, from 0 to 1. */
  readonly onProgress: (states: number, share: number) => void;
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
export async function rewriteMembers({ from, to, cluster: first, onProgress }: RewriteOptions): Promise<Rewritten> {
  const members = to.map((dataDir) => ({ member: basename(resolve(dataDir)), data: resolve(dataDir) }));
  const ids = members.map(({ member }) => member);
  const stores: Store[] = [];
  try {
    for (const dataDir of from) stores.push(await openStore({ dataDir }));
    requireOneCluster(stores);
    const sources = stores.map(({ identity: { storeId, incarnation } }) => `${storeId} ${incarnation}`);
    const cluster = nameOfNewCluster(first, sources);
    let states = 0;
    const onPageOf = (at: number) => (count: number, share: number) => {
      states += count;
      onProgress(states, (at + share) / members.length);
    };
    // Only some of the members would look like a cluster that has lost the others.
    const { registers } = await restoreStores(
      members.map(({ member, data }, at) => ({
        options: { dataDir: data, member, members: ids, cluster },
        registers: registersOf(stores, onPageOf(at)),
      })),
      orNothing,
    );
    const epoch = Math.max(...stores.map(({ identity }) => identity.epoch));
    return { cluster, members, registers, loss: lossOf(stores.filter(({ identity }) => identity.epoch === epoch)) };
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
    const { epoch } = store.identity;
    for (let upTo = 0; upTo < store.commits; ) {
      const page = await store.savedAfter(upTo);
      const states = await store.load(page.names.filter((name) => !isOfEpochs(name)));
      yield [...states].flatMap(([name, { accepted, decided }]) =>
        accepted === null ? [] : [{ name, epoch, accepted, decided }],
      );
      upTo = page.upTo;
      onPage(states.size, (at + upTo / store.commits) / stores.length);
    }
  }
}

type Left = Pick<Store, 'identity' | 'commits' | 'peers' | 'followed'>;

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
  readonly lost: readonly Lost[];
  /** The largest number of known commits in which a register may have been decided without these stores. */
  readonly unseen: number;
}

/**
 * Computes what the remaining stores may lack. Registers that were decided without them are in the journals of a
 * majority, all of them lost, and so in the unseen part of each.
 * @param stores the remaining stores of the latest epoch; at least one.
 */
export function lossOf(stores: readonly Left[]): Loss {
  const members = stores[0]?.identity.members ?? [];
  const lost = members.flatMap((member) => {
    const own = stores.find(({ identity }) => identity.member === member);
    const seen = Math.max(own?.commits ?? 0, ...stores.map(({ followed }) => followed.get(member)?.commit ?? 0));
    const heard = Math.max(seen, ...stores.map(({ peers }) => peers.get(member)?.commits ?? 0));
    // An old copy of a store lacks its end.
    return own !== undefined && own.commits >= heard ? [] : [{ member, seen, heard }];
  });
  const needed = majority(members.length);
  const unseen = lost.map(({ seen, heard }) => heard - seen).sort((a, b) => b - a);
  return { isNone: lost.length < needed, lost, unseen: unseen[needed - 1] ?? 0 };
}

/** Describes what may be missing, for the operator. */
export function describeLoss({ isNone, lost, unseen }: Loss): string {
  if (isNone) return 'Nothing is missing: these stores are a majority, and every decided register is in them.';
  const names = lost.map(({ member }) => member).join(', ');
  const since =
    unseen === 0
      ? 'These stores had every decided register when they last had contact with the others.'
      : `These stores have not compared the last ${unseen} commits of the others that they know of. After a crash, the commits of its last seconds are always among these. If their members were running and connected then, they have those registers too.`;
  return `The stores of ${names} are lost. The only missing registers are those that they decided while the remaining members were down or disconnected. ${since}`;
}
