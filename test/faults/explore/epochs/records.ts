import type { Held } from '../../../../src/protocol/epochs.ts';
import type { Reply, Request } from '../../../../src/protocol/messages.ts';
import { type Accepted, type RegisterState, sameProposal } from '../../../../src/protocol/register.ts';
import { isUntouched } from '../config.ts';
import { keyOfAccepted, keyOfProposal, keyOfReply } from '../keys.ts';

/** Something that a store told others, on the network for good. */
export interface Said {
  /** The epoch in which the store voted. */
  readonly epoch: number;
  /** A promise, or what it has accepted: that is a vote, for whoever counts it. */
  readonly reply: Extract<Reply, { type: 'promised' | 'held' }>;
}

/** A request of a member, from the moment that it is sent. */
export interface Sent {
  readonly epoch: number;
  readonly by: string;
  readonly request: Request;
}

export interface StoreRecord {
  readonly storeId: string;
  readonly epoch: number;
  readonly isSealed: boolean;
  readonly incarnation: number;
  /** The register of the model configuration. */
  readonly register: RegisterState;
  /** Whether it knows the decision by a mark alone, which a crash takes. */
  readonly isMarked: boolean;
  /** The register that chooses the members of the next epoch. */
  readonly election: RegisterState;
  /** The epoch for which it has adopted the register; `NOWHERE` if none. */
  readonly adoptedFor: number;
  readonly said: readonly Said[];
  /** Whether its disk is lost, for good. */
  readonly isLost: boolean;
  /** Whether the members have gone on without it, and it has stopped. */
  readonly hasLeft: boolean;
}

const keyOfState = ({ promised, accepted }: RegisterState): string =>
  `${promised.round}/${promised.member}/${promised.incarnation} ${keyOfAccepted(accepted)}`;

const keyOfSaid = ({ epoch, reply }: Said): string => `${epoch} ${reply.name} ${keyOfReply(reply)}`;

/** A decision that is on disk is all that counts of a register: nothing asks for its ballots any more. */
function keyOfRegister({ register, isMarked }: StoreRecord): string {
  if (!register.decided || register.accepted === null) return keyOfState(register);
  return isMarked ? `${keyOfState(register)} marked` : `is ${keyOfProposal(register.accepted.proposal)}`;
}

export function keyOfStore(store: StoreRecord): string {
  const { storeId, epoch, isSealed, incarnation, election, adoptedFor, said, isLost, hasLeft } = store;
  if (isLost || hasLeft) return `${storeId} ${epoch} ${isLost ? 'is lost' : 'has left'}`;
  const own = `${storeId} ${epoch} ${isSealed} ${incarnation} ${adoptedFor}`;
  return `${own};${keyOfRegister(store)};${keyOfState(election)};${said.map(keyOfSaid).join(';')}`;
}

/** What a store shows to others of the register: nothing, if it has accepted nothing. */
export function heldBy({ register: { accepted, decided } }: StoreRecord): Held {
  return accepted === null ? undefined : { accepted, decided };
}

/** The state of the register in its store; undefined if it was never saved. */
export function savedBy({ register }: StoreRecord): RegisterState | undefined {
  return isUntouched(register) ? undefined : register;
}

/** What a crash takes: word of a decision that was not saved. */
export function crashed(record: StoreRecord): StoreRecord {
  if (!record.isMarked) return record;
  return { ...record, register: { ...record.register, decided: false }, isMarked: false };
}

export function isAccepted({ register }: StoreRecord, { proposal }: Accepted): boolean {
  return register.accepted !== null && sameProposal(register.accepted.proposal, proposal);
}

/** It stays on the network. */
export function withSaid(said: readonly Said[], one: Said): readonly Said[] {
  const key = keyOfSaid(one);
  if (said.some((other) => keyOfSaid(other) === key)) return said;
  return [...said, one].sort((a, b) => (keyOfSaid(a) < keyOfSaid(b) ? -1 : 1));
}
