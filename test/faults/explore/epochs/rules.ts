import { type Rules as ProtocolRules, RULES } from '../../../../src/protocol/rules.ts';

/** What drives the rules of epochs: the order in which a member does things, and what its disk keeps. */
export interface Ground {
  /** Whether a store by whose seal an epoch was chosen saves the transferred state before it enters. */
  readonly savesTransferredState: boolean;
  /** Whether any other store adopts the registers before it enters. */
  readonly adoptsFirst: boolean;
  /** Whether a store seals itself before it adopts anything. */
  readonly sealsToAdopt: boolean;
  /** Whether a seal is on disk before it is answered. */
  readonly sealsOnDisk: boolean;
  /** Whether a sealed store stays so. */
  readonly staysSealed: boolean;
  /** Whether the transferred state is that of the choice, and not of any seals. */
  readonly takesOverOnceChosen: boolean;
  /** Whether only a store by whose seal an epoch was chosen enters with the transferred state alone. */
  readonly takesOverBySeal: boolean;
  /** Whether a store that adopts keeps its votes on who the next members are. */
  readonly keepsElection: boolean;
  /** Whether only a seal of the epoch that is to end counts. */
  readonly countsOwnSeals: boolean;
  /** Whether only a store that votes in an epoch is adopted from. */
  readonly adoptsFromActive: boolean;
  /** Whether a new store under the name of a lost one keeps silent when that one is asked to seal. */
  readonly newStoresKeepSilent: boolean;
  /** Whether a choice names only the seals that its transferred state was collected from, and not every sealed store. */
  readonly namesCountedSeals: boolean;
  /** Whether a home waits until its store is in the epoch. */
  readonly fastProposesOnceActive: boolean;
  /** Whether an incarnation rises as a store enters an epoch. */
  readonly raisesIncarnation: boolean;
}

/** The rules under search, which are those that a member runs by, and what drives them. */
export type Rules = ProtocolRules & Ground;

export const SHIPPED: Rules = Object.freeze({
  ...RULES,
  savesTransferredState: true,
  adoptsFirst: true,
  sealsToAdopt: true,
  sealsOnDisk: true,
  staysSealed: true,
  takesOverOnceChosen: true,
  takesOverBySeal: true,
  keepsElection: true,
  countsOwnSeals: true,
  adoptsFromActive: true,
  newStoresKeepSilent: true,
  namesCountedSeals: true,
  fastProposesOnceActive: true,
  raisesIncarnation: true,
});
