import { randomUUID } from 'node:crypto';
import { realpath } from 'node:fs/promises';
import { StoreCorruptError } from '../../../common/contract/errors.ts';
import type { MemberId } from '../../../protocol/ballot.ts';
import { type DamagedStore, identify, openDamagedStore } from '../../../store/salvage/damaged-store.ts';
import { raiseDoubts } from './doubts.ts';
import { examine, type OnStep } from './examine.ts';
import { remainsIn } from './merge.ts';
import { nameOfNewCluster } from './new-cluster.ts';
import { originsOf, requireOneCluster } from './one-cluster.ts';
import { type Assessment, createCluster, type NewCluster, type RewriteOptions } from './rewrite.ts';
import { type SalvageLoss, type Superseded, verdictOnSalvage, Witnesses } from './salvage-verdict.ts';
import { salvagedCopyOf, withoutLostRules } from './salvaged-copy.ts';
import { findMissingLock, ofMissingLock, requireSources } from './sources.ts';
import { doubtsOnStream, sourceIn } from './stream-coverage.ts';

/** The damage in the journal of one store. */
export interface Damage {
  readonly data: string;
  /** Null if the identity of the store cannot be read. */
  readonly member: MemberId | null;
  readonly unreadableCommits: number;
  /** False if further commits may be missing at the end. */
  readonly isEndCertain: boolean;
}

/** What damaged stores show of their own completeness. */
export interface SalvageAssessment extends Assessment {
  readonly loss: SalvageLoss;
  readonly damage: readonly Damage[];
  /** The stores that would count for their members, but for a source that may be later. */
  readonly superseded: readonly Superseded[];
  /** The highest number of registers that an old store had. Null unless the last commit of each can be read. */
  readonly mostRegisters: number | null;
}

/** A cluster that was created from damaged stores. */
export interface Salvaged extends NewCluster, SalvageAssessment {}

type SalvageOptions = RewriteOptions<SalvageAssessment>;

/**
 * Creates a new cluster like `rewriteMembers`, from whatever can be read of the old stores. It changes nothing in them.
 * @throws StoreCorruptError if nothing can be read of any.
 * @throws as `rewriteMembers` and `openDamagedStore`.
 */
export async function salvageMembers(options: SalvageOptions): Promise<Salvaged> {
  await requireSources(options.from, options.to);
  const onStep: OnStep = (step, share) => options.onProgress(0, 0, `${step}, ${Math.floor(100 * share)} %`);
  const stores: DamagedStore[] = [];
  try {
    for (const dataDir of await distinct(options.from)) {
      stores.push(await openDamagedStore(dataDir, (share) => onStep(`Reading ${dataDir}`, share)));
    }
    if (stores.every(({ facts, commits }) => facts === undefined && commits === 0)) throw nothingIn(options.from);
    return await salvageStores(identify(stores), options, onStep);
  } finally {
    await Promise.all(stores.map((store) => store.close()));
  }
}

async function salvageStores(stores: DamagedStore[], options: SalvageOptions, onStep: OnStep): Promise<Salvaged> {
  const saved = await remainsIn(options.backups ?? []);
  const origins = await originsOf(saved.journals);
  const witnesses = new Witnesses(stores, origins);
  const named = stores.flatMap((store) => (store.facts === undefined ? [] : salvagedCopyOf(store, witnesses)));
  const doubts = [
    ...(await requireOneCluster([...named, ...saved.journals])),
    ...stores.flatMap(({ dataDir, facts }) => (facts === undefined ? ofUnknownCluster(dataDir) : [])),
    ...(await doubtsOnLocks(witnesses)),
  ];
  const { entries, ...evidence } = await examine(witnesses, saved, onStep);
  const copies = stores.map((store) => salvagedCopyOf(store, witnesses, evidence.findings));
  const journals = withoutLostRules([...copies, ...saved.journals], witnesses);
  const remains = { journals, streams: saved.streams, entries };
  const known = await Promise.all(stores.flatMap(({ dataDir, facts }) => (facts ? sourceIn(dataDir, facts) : [])));
  const found = assess(witnesses, verdictOnSalvage(witnesses, evidence));
  raiseDoubts(options, [...doubts, ...(await doubtsOnStream([...known, ...origins], remains))], found);
  // Another run may be able to read other parts, so its members must not join these.
  const cluster = nameOfNewCluster(options.cluster, [randomUUID()]);
  return { ...(await createCluster(cluster, remains, options)), ...found };
}

function assess({ stores, superseded }: Witnesses<DamagedStore>, loss: SalvageLoss): SalvageAssessment {
  const counts = stores.map(({ registers }) => registers);
  return {
    loss,
    missingLogs: stores.flatMap(({ missingLog }) => missingLog ?? []),
    damage: stores.flatMap(damageIn),
    superseded: [...superseded].flatMap(([store, by]) => (store.isEndCertain ? by : [])),
    mostRegisters: counts.every((count) => count !== undefined) ? Math.max(...counts) : null,
  };
}

/** Returns a doubt for each store without a lock file, unless an undamaged majority does without them. */
async function doubtsOnLocks(witnesses: Witnesses<DamagedStore>): Promise<string[]> {
  const unlocked: string[] = [];
  for (const { dataDir, facts, isEndCertain } of witnesses.stores) {
    if (facts?.enrolled && isEndCertain && (await findMissingLock(dataDir)) !== undefined) unlocked.push(dataDir);
  }
  const isSound = (store: DamagedStore) => damageIn(store).length === 0 && !unlocked.includes(store.dataDir);
  return witnesses.areMajority(isSound) ? [] : unlocked.map(ofMissingLock);
}

/** Leaves out the directories that were named before, so that their damage counts once. */
async function distinct(dataDirs: readonly string[]): Promise<string[]> {
  const paths = await Promise.all(dataDirs.map((dataDir) => realpath(dataDir).catch(() => dataDir)));
  return dataDirs.filter((_, at) => paths.indexOf(paths[at] as string) === at);
}

function damageIn({ dataDir, facts, gaps, isEndCertain }: DamagedStore): Damage[] {
  const unreadableCommits = gaps.reduce((sum, { after, upTo }) => sum + upTo - after, 0);
  if (unreadableCommits === 0 && isEndCertain) return [];
  return [{ data: dataDir, member: facts?.identity.member ?? null, unreadableCommits, isEndCertain }];
}

function ofUnknownCluster(dataDir: string): string {
  return `The identity of the store in ${dataDir} cannot be read, so nothing shows that it is of this cluster. If it is not, the new cluster may hold values that were never decided.`;
}

function nothingIn(from: readonly string[]): StoreCorruptError {
  return new StoreCorruptError(
    `Nothing of a store can be read in ${from.join(', ')}: neither an identity nor a commit. Nothing was created. Check the directories. To make a cluster from backups alone, use "stele restore".`,
  );
}
