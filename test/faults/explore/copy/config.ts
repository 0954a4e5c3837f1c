import type { Followed } from '../../../../src/common/ports.ts';
import type { MemberId } from '../../../../src/protocol/ballot.ts';
import { type Choice, type Epoch, NO_EPOCH, type Replica } from '../../../../src/protocol/epochs.ts';
import { type Accepted, type RegisterState, UNTOUCHED } from '../../../../src/protocol/register.ts';
import { type Rules as ProtocolRules, RULES } from '../../../../src/protocol/rules.ts';

/*
 * A model configuration with one register, in which the shipped classes follow, compare and copy journals. Each epoch has one proposal,
 * which any of its members may accept. `../epochs/` searches the rounds, and takes a copy for a single step. This search
 * shows that it may: see `checker.ts`.
 */

export const REGISTER = 'r';

/** Stores have names of one letter, so a string is a list of them. */
export interface ModelConfig {
  readonly title: string;
  /** The members of each epoch. A store that the first one does not name begins as a learner. */
  readonly epochs: readonly string[];
  /** For each epoch, the members that its proposal can reach. */
  readonly acceptors: readonly string[];
  /** The stores that copy page by page, and can stop after each write. The others enter an epoch in one step. */
  readonly interrupted: string;
  /** The stores whose seals always count, and that enter each epoch as it is chosen. This keeps a model configuration small. */
  readonly steady?: string;
  /** Pairs of a store and the one whose journal it can follow in the background. */
  readonly follows: readonly string[];
  /** The stores that can mark their vote as decided, and lose the mark. */
  readonly marking?: string;
  /** Whether an empty copy of a store can answer a pull in its place. */
  readonly hasOldCopies?: true;
}

/** All that a store keeps when its process stops, and a mark that it may lose. */
export interface Disk {
  readonly member: MemberId;
  readonly epoch: number;
  readonly isSealed: boolean;
  /** Each commit has saved the register. */
  readonly commits: number;
  readonly saved: RegisterState;
  readonly isMarked: boolean;
  readonly followed: readonly (readonly [MemberId, Followed])[];
}

export interface Chosen extends Choice {
  /** What the transferred state decides. */
  readonly carried: Accepted | null;
}

/** What no store knows for certain. */
export interface Truth {
  /** The choices of the epochs from 1. */
  readonly choices: readonly Chosen[];
  /** The epoch whose proposal is chosen. */
  readonly winner: number | null;
}

/** The rules under search, and mistakes in what drives them. */
export interface Rules extends ProtocolRules {
  /** Returns whether a store looks for a vote of its own, when it copies. */
  readonly looksForVotes: (own: Disk) => boolean;
  readonly entersBeforeSkipping: boolean;
  /** Whether a position names the undecided registers before it. */
  readonly savesUndecided: boolean;
  /** Whether seals, floors and lists are told of those. */
  readonly reportsUndecided: boolean;
}

export const SHIPPED: Rules = Object.freeze({
  ...RULES,
  looksForVotes: () => true,
  entersBeforeSkipping: true,
  savesUndecided: true,
  reportsUndecided: true,
});

export function replicaOf(member: MemberId): Replica {
  return { member, storeId: `disk-of-${member}` };
}

export function epochOf({ epochs }: ModelConfig, number: number): Epoch {
  return { number, replicas: [...(epochs[number] ?? '')].map(replicaOf) };
}

export function emptyDisk({ epochs: [first = ''] }: ModelConfig, member: MemberId): Disk {
  const isVoter = first.includes(member);
  const epoch = isVoter ? 0 : NO_EPOCH;
  return { member, epoch, isSealed: !isVoter, commits: 0, saved: UNTOUCHED, isMarked: false, followed: [] };
}

/** Returns the one proposal of an epoch. Its operation id is the number of the epoch. */
export function voteOf(epoch: number): Accepted {
  return {
    ballot: { round: epoch + 1, member: 'p', incarnation: 1 },
    proposal: { opId: `${epoch}`, value: new Uint8Array() },
  };
}

/** Returns the epoch whose proposal a store holds. */
export function proposalOn({ saved }: Disk): number | undefined {
  return saved.accepted === null ? undefined : Number(saved.accepted.proposal.opId);
}
