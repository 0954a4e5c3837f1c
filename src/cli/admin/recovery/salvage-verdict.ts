import { type Ballot, sameBallot } from '../../../protocol/ballot.ts';
import { isQuorum, majority } from '../../../protocol/quorum.ts';
import type { Origin } from './kinship.ts';
import { type Left, type Loss, lossOf } from './loss.ts';

/*
 * Everything that a salvage concludes: which stores count, which registers are safe, and whether nothing is lost.
 * This file reads no store. src/cli/admin/recovery/README.md has the argument.
 */

/** The evidence of one store, which may be damaged. `DamagedStore` describes the fields. */
export interface Witness {
  readonly dataDir: string;
  readonly facts: Left | undefined;
  /** The ids that the store may have. Only one without an identity can have none, or several. */
  readonly storeIds: readonly string[];
  readonly commits: number;
  readonly commitsInFile: number;
  readonly commitsAtIdentity: number;
  readonly isIdentityCertain: boolean;
  readonly isEndCertain: boolean;
  /** Returns whether the latest state of a register, or its proposal, may be in a gap. */
  readonly isSilentOn: (name: string) => boolean;
}

type Backup = Pick<Origin, 'path' | 'storeId' | 'epoch' | 'commits'>;

/** A store that does not count for its member, because another source may be a later state of it. */
export interface Superseded {
  readonly data: string;
  /** The path of that source. */
  readonly by: string;
  /** False if the source is too damaged to show which of the two is the later one. */
  readonly isCertain: boolean;
}

/** Finds a source that shows that a store is an old copy, or may be one. `lossOf` adds what its peers have heard. */
function supersede(store: Witness, stores: readonly Witness[], backups: readonly Backup[]): Superseded | undefined {
  if (store.facts === undefined) return undefined;
  const { storeId, epoch } = store.facts.identity;
  const twins = stores.filter((other) => other !== store && other.storeIds.includes(storeId));
  const isLonger = ({ commits }: { readonly commits: number }) => commits > store.commits;
  // Each later state of the store has an identity that counts at least the commits of the one in this file.
  const isEarlier = ({ facts, commits }: Witness) => facts !== undefined && commits < store.commitsInFile;
  const cases: readonly (readonly [by: string | undefined, isCertain: boolean])[] = [
    [twins.find((twin) => twin.facts !== undefined && isLonger(twin))?.dataDir, true],
    [backups.find((backup) => backup.storeId === storeId && isLonger(backup))?.path, true],
    [backups.find((backup) => backup.epoch > epoch)?.path, true],
    [twins.find((twin) => !twin.isEndCertain && !isEarlier(twin))?.dataDir, false],
  ];
  return cases.flatMap(([by, isCertain]) => (by === undefined ? [] : { data: store.dataDir, by, isCertain }))[0];
}

/** Tells which of some stores count for their members, and what they can testify to together. */
export class Witnesses<Store extends Witness = Witness> {
  readonly stores: readonly Store[];
  /** The latest epoch of any store. */
  readonly epoch: number;
  readonly superseded = new Map<Witness, Superseded>();
  /** The unsealed voters of that epoch whose identity is certain, without the old copies. */
  readonly voters = new Map<Witness, Left['identity']>();
  readonly #left: readonly (Left & { readonly store: Store })[];
  /** The results of `areMajority`, which is asked for every register, by the stores that fit. */
  readonly #majorities = new Map<string, boolean>();

  constructor(stores: readonly Store[], backups: readonly Backup[]) {
    this.stores = stores;
    this.#left = stores.flatMap((store) => (store.facts === undefined ? [] : [{ ...store.facts, store }]));
    this.epoch = Math.max(...this.#left.map(({ identity }) => identity.epoch));
    for (const store of stores) {
      const superseded = supersede(store, stores, backups);
      if (superseded !== undefined) this.superseded.set(store, superseded);
    }
    for (const { store, identity, isSealed } of this.#left) {
      const { lost } = this.#lossOf((one) => one === store);
      const counts = lost.length < identity.members.length && identity.epoch === this.epoch;
      if (counts && store.isIdentityCertain && !isSealed) this.voters.set(store, identity);
    }
  }

  /** Returns whether the stores that fit a condition pass the check of `lossOf`: one of them is in every quorum. */
  areMajority(fits: (store: Store) => boolean): boolean {
    const key = this.stores.map(fits).join();
    const isMajority = this.#majorities.get(key) ?? this.#lossOf(fits).isNone;
    this.#majorities.set(key, isMajority);
    return isMajority;
  }

  /** What the stores would lack even without their damage. */
  get loss(): Loss {
    return lossOf(this.#left, ({ store }) => !this.superseded.get(store)?.isCertain);
  }

  #lossOf(fits: (store: Store) => boolean) {
    return lossOf(this.#left, ({ store }) => fits(store) && !this.superseded.has(store));
  }
}

/** The last readable vote of a store on a register. Within an epoch, a ballot carries one proposal. */
export interface Vote {
  readonly store: Witness;
  readonly ballot: Ballot;
  /** The commit that has it. */
  readonly commit: number;
}

/** Returns whether the latest state of a register in a store, or its proposal, may be unreadable. */
function isSilent(store: Witness, name: string): boolean {
  return !store.isEndCertain || store.isSilentOn(name);
}

/** Returns whether a store saved a state as a voter of its present epoch. Each epoch begins with a new identity. */
function isOfPresentEpoch({ facts, isIdentityCertain, commitsAtIdentity }: Witness, commit: number): boolean {
  if (facts === undefined || !isIdentityCertain || facts.isSealed) return false;
  return facts.identity.epoch === 0 || commit > commitsAtIdentity;
}

/**
 * What is known about a register of which no source has a decision.
 * - `heard`: a majority is not silent on it. The merge of their votes is like phase 1.
 * - `settled`: equal votes show that no other value can have been chosen.
 * - `undamaged`: no store is silent on it, but they are no majority. The report on the lost members covers it.
 * - `agreed`: in doubt, although the last readable votes of a majority are equal.
 * - `open`: in doubt.
 */
export type Finding = 'heard' | 'settled' | 'undamaged' | 'agreed' | 'open';

/** Judges a register by the first case that applies. Without its votes, it is neither `settled` nor `agreed`. */
export function findingOn(witnesses: Witnesses, name: string, votes: readonly Vote[] = []): Finding {
  const cases: readonly (readonly [Finding, applies: () => boolean])[] = [
    ['heard', () => witnesses.areMajority((store) => !isSilent(store, name))],
    ['undamaged', () => !witnesses.stores.some((store) => isSilent(store, name))],
    ['settled', () => votes.some((vote) => isSettledBy(equalTo(vote, votes), vote.ballot, witnesses))],
    ['agreed', () => votes.some((vote) => areMostMembers(equalTo(vote, votes), witnesses))],
  ];
  return cases.find(([, applies]) => applies())?.[0] ?? 'open';
}

function equalTo({ ballot }: Vote, votes: readonly Vote[]): Vote[] {
  return votes.filter((vote) => sameBallot(vote.ballot, ballot));
}

/** Ballots begin again in each epoch, so only the votes that were certainly cast in the latest one count. */
function isSettledBy(votes: readonly Vote[], ballot: Ballot, { voters }: Witnesses): boolean {
  const counted = votes.flatMap(({ store, commit }) => (isOfPresentEpoch(store, commit) && voters.get(store)) || []);
  const members = [...new Set(counted.map(({ member }) => member))];
  const size = counted[0]?.members.length ?? 1;
  // Only a later incarnation of the home could open the register again, and overwrite these votes without a phase 1.
  const isLastOpener = ({ member, incarnation }: Left['identity']) =>
    member === ballot.member && incarnation === ballot.incarnation;
  return (
    isQuorum(ballot, members, size) || (members.length >= majority(size) && [...voters.values()].some(isLastOpener))
  );
}

function areMostMembers(votes: readonly Vote[], { epoch }: Witnesses): boolean {
  const identities = votes.flatMap(({ store: { facts } }) => (facts?.identity.epoch === epoch ? facts.identity : []));
  return new Set(identities.map(({ member }) => member)).size >= majority(identities[0]?.members.length ?? 1);
}

/**
 * Returns whether the undecided vote of a store must rank below all others. It may be one of an earlier epoch that the
 * store has dropped, and would outrank the chosen value. For a register in doubt it is as good a guess as any.
 */
export function isLastResort(store: Witness, name: string, commit: number, finding: () => Finding): boolean {
  return isSilent(store, name) && !isOfPresentEpoch(store, commit) && ['heard', 'settled'].includes(finding());
}

/** What damage may have taken from a cluster. */
export interface Doubt {
  /** The registers that may be missing, or have another value than the chosen one. */
  readonly names: readonly string[];
  /** Those among them that are probably safe, because the last readable votes of a majority are equal. */
  readonly agreed: readonly string[];
  /** An upper bound for the registers that may be missing, and whose names no source has. */
  readonly unnamed: number;
  /** Whether there may be more of those, and rules of retirement, because it is not known where a journal ended. */
  readonly mayBeMore: boolean;
  /** The numbers of the entries of the log of retirement that may be missing. */
  readonly rules: readonly number[];
}

/** `isNone` is true only if the damage has taken nothing either. */
export interface SalvageLoss extends Loss {
  /** Whether the stores would be no current majority even without their damage. */
  readonly lacksMajority: boolean;
  readonly doubt: Doubt;
}

/** The registers of a store whose names no source has. */
export interface Nameless {
  /** Whether the index has an entry for each register in a gap. Then `counts` has only the unexplained entries. */
  readonly isIndexed: boolean;
  /** Their numbers, at most. Undefined for a gap at the end of the journal. */
  readonly counts: readonly (number | undefined)[];
}

/** The evidence from reading all sources. */
export interface Evidence<Store> {
  /** The findings on the registers without a decision on which a store is silent, except for retired ones. */
  readonly findings: ReadonlyMap<string, Finding>;
  readonly rules: readonly number[];
  readonly namelessIn: (store: Store) => Nameless;
}

/** Judges whether a salvage has certainly kept every chosen value and every rule, and otherwise what is in doubt. */
export function verdictOnSalvage<Store extends Witness>(
  witnesses: Witnesses<Store>,
  { findings, rules, namelessIn }: Evidence<Store>,
): SalvageLoss {
  const namesWith = (...wanted: Finding[]) =>
    [...findings.keys()].filter((name) => wanted.some((finding) => findings.get(name) === finding)).sort();
  const areAllNamed = witnesses.areMajority((store) => {
    const { isIndexed, counts } = namelessIn(store);
    return store.isEndCertain && isIndexed && counts.every((count) => count === 0);
  });
  const suspects = areAllNamed ? [] : witnesses.stores;
  // Each store has its own hash, so a register that several have lost counts several times.
  const counts = suspects.flatMap((store) => namelessIn(store).counts);
  const doubt = {
    names: namesWith('agreed', 'open'),
    agreed: namesWith('agreed'),
    unnamed: counts.reduce((sum: number, count) => sum + (count ?? 0), 0),
    mayBeMore: counts.includes(undefined) || suspects.some(({ isEndCertain }) => !isEndCertain),
    rules,
  };
  const isNone = areAllNamed && doubt.names.length === 0 && rules.length === 0;
  const { loss } = witnesses;
  return { ...loss, isNone, lacksMajority: !loss.isNone, doubt };
}
