import { randomUUID } from 'node:crypto';
import { StoreCorruptError } from '../../contract/errors.ts';
import type { MemberId } from '../../protocol/ballot.ts';
import { type DamagedStore, openDamagedStore } from '../../store/salvage/damaged-store.ts';
import { statesIn } from '../backup/backup-file.ts';
import { type Doubt, examine } from './doubt.ts';
import { type Loss, lossOf } from './loss.ts';
import { remainsIn } from './merge.ts';
import { nameOfNewCluster } from './new-cluster.ts';
import { requireOneCluster } from './one-cluster.ts';
import { createCluster, type RewriteOptions, type Rewritten } from './rewrite.ts';
import { salvagedCopyOf } from './salvaged-copy.ts';
import { Witnesses } from './witnesses.ts';

/** The damage in the journal of one store. */
export interface Damage {
  readonly data: string;
  /** Null if the identity of the store cannot be read. */
  readonly member: MemberId | null;
  readonly unreadableCommits: number;
  /** False if further commits may be missing at the end. */
  readonly isEndCertain: boolean;
}

/** A cluster that was created from damaged stores. Its `loss.isNone` is true only if the damage has taken nothing. */
export interface Salvaged extends Rewritten {
  readonly loss: Loss & {
    /** Whether the stores would be no current majority even without their damage. */
    readonly lacksMajority: boolean;
    readonly doubt: Doubt;
  };
  readonly damage: readonly Damage[];
}

/**
 * Creates a new cluster like `rewriteMembers`, from whatever can be read of the old stores. It changes nothing in them.
 * @throws StoreCorruptError if nothing can be read of any.
 * @throws as `rewriteMembers` and `openDamagedStore`.
 */
export async function salvageMembers(options: RewriteOptions): Promise<Salvaged> {
  const { from, backups = [], onProgress, warn = () => undefined } = options;
  const stores: DamagedStore[] = [];
  let read = 0;
  // The share of the work is not known before the merge begins.
  const count = (states: number) => {
    read += states;
    onProgress(read, 0);
  };
  try {
    for (const dataDir of from) stores.push(await openDamagedStore(dataDir, count));
    if (stores.every(({ facts, commits }) => facts === undefined && commits === 0)) throw nothingIn(from);
    const saved = await remainsIn(backups);
    const witnesses = new Witnesses(stores);
    const journals = [...stores.map((store) => salvagedCopyOf(store, witnesses)), ...saved.journals];
    const nameless = stores.flatMap(({ facts, dataDir }) => (facts === undefined ? dataDir : []));
    await requireOneCluster(
      journals.filter(({ path }) => !nameless.includes(path)),
      warn,
    );
    for (const dataDir of nameless) warn(ofUnknownCluster(dataDir));
    const remains = { journals, streams: saved.streams };
    const { entries, doubt, isProven } = await examine(witnesses, remains, (page) => count(statesIn(page)));
    // Another run may be able to read other parts, so its members must not join these.
    const cluster = nameOfNewCluster(options.cluster, [randomUUID()]);
    const onMerged = (states: number, share: number) => onProgress(read + states, share);
    const made = await createCluster(cluster, { ...remains, entries }, { ...options, onProgress: onMerged });
    const lacksMajority = !witnesses.areMajority(() => true);
    const loss = { ...lossOf(stores.flatMap(({ facts }) => facts ?? [])), isNone: isProven, lacksMajority, doubt };
    return { ...made, loss, damage: stores.flatMap(damageIn) };
  } finally {
    await Promise.all(stores.map((store) => store.close()));
  }
}

function damageIn({ dataDir, facts, gaps, isEndCertain }: DamagedStore): Damage[] {
  const unreadableCommits = gaps.reduce((sum, { after, upTo }) => sum + upTo - after, 0);
  if (unreadableCommits === 0 && isEndCertain) return [];
  return [{ data: dataDir, member: facts?.identity.member ?? null, unreadableCommits, isEndCertain }];
}

function ofUnknownCluster(dataDir: string): string {
  return `The identity of the store in ${dataDir} cannot be read, so nothing shows that it is of this cluster. If it is not, delete the result: it may hold values that were never decided.`;
}

function nothingIn(from: readonly string[]): StoreCorruptError {
  return new StoreCorruptError(
    `Nothing of a store can be read in ${from.join(', ')}: neither an identity nor a commit. Nothing was created. Check the directories. To make a cluster from backups alone, use "stele restore".`,
  );
}
