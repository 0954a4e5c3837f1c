import type { MemberId } from '../../../../src/protocol/ballot.ts';
import type { Replica } from '../../../../src/protocol/epochs.ts';

/** Who is in an epoch, the home first. A store is named by its member; a later store of the same member has a number, as in `a2`. */
export type Members = readonly string[];

/** What happens in one epoch, if it begins. */
export interface EpochSpec {
  /** The members that coordinators may want: one of these. */
  readonly wanted: readonly Members[];
  /** How often the home fast-proposes the register, each time in another incarnation. */
  readonly fastAccepts: number;
  /** The stores whose members write in a round of both phases. */
  readonly writers: readonly string[];
}

/** A model configuration to search: its epochs, and what may happen in them. */
export interface ModelConfig {
  readonly title: string;
  readonly epochs: readonly EpochSpec[];
  /** Whether a read begins once a value was told. */
  readonly reads: boolean;
  /** Whether the acceptors are told of decisions. */
  readonly decides: boolean;
  /** Whether they may note one without a commit, and so forget it in a crash. */
  readonly marks: boolean;
  /**
   * The stores whose members coordinate the first change, each in a round of its own on the register of the epoch. Where there
   * are none, the choice is one step.
   */
  readonly coordinators: readonly string[];
  /** Whether disks are lost for good, as many as the protocol allows. Safety needs no such event: a store may fall silent anyway. */
  readonly losesDisks: boolean;
  /** Whether messages stay on the network that can count for nothing any more. */
  readonly keepsAll: boolean;
}

/** The epoch of a store that has never been in any. */
export const NOWHERE = -1;

/** How often the stores of the first epoch had been started before. */
const STARTS_BEFORE = 2;

export function memberOf(storeId: string): MemberId {
  return storeId.replace(/\d+$/, '');
}

export function replicasOf(members: Members): readonly Replica[] {
  return members.map((storeId) => ({ member: memberOf(storeId), storeId }));
}

/** All stores that are ever named, in the order in which they come in. */
export function storesOf({ epochs }: ModelConfig): readonly string[] {
  return [...new Set(epochs.flatMap(({ wanted }) => wanted.flat()))];
}

/** The incarnation in which a store begins: a new one is started for the first time. */
export function firstIncarnation({ epochs: [first] }: ModelConfig, storeId: string): number {
  return first?.wanted.some((members) => members.includes(storeId)) ? STARTS_BEFORE : 1;
}
