import { type Ballot, NO_BALLOT, sameBallot } from './ballot.ts';

/** A value, and the operation that writes it. */
export interface Proposal {
  /** 1 to 64 printable ASCII characters. */
  readonly opId: string;
  /** 0 to 65,536 bytes unless set otherwise. */
  readonly value: Uint8Array;
}

/** A proposal and the ballot at which it was accepted or chosen. */
export interface Accepted {
  readonly ballot: Ballot;
  readonly proposal: Proposal;
}

/** The chosen proposal of a register, which never changes. A quorum accepted it at one ballot. */
export type Decision = Accepted;

/** The state of one register at one acceptor. */
export interface RegisterState {
  /** The highest ballot of any prepare or accept that was answered with yes. */
  readonly promised: Ballot;
  /** The accepted proposal of the highest ballot; once `decided`, the decision. */
  readonly accepted: Accepted | null;
  /** Whether `accepted` is known to be chosen. */
  readonly decided: boolean;
}

/** The state of one register before and after a batch of messages. */
export interface Change {
  readonly name: string;
  readonly before: RegisterState;
  readonly after: RegisterState;
}

/** The state of a register that was never saved. */
export const UNTOUCHED: RegisterState = Object.freeze({ promised: NO_BALLOT, accepted: null, decided: false });

/**
 * Returns whether two proposals have the same operation id and the same bytes. A reused operation id with
 * other bytes is another proposal.
 */
export function sameProposal(a: Proposal, b: Proposal): boolean {
  return a === b || (a.opId === b.opId && sameBytes(a.value, b.value));
}

export function sameAccepted(a: Accepted, b: Accepted): boolean {
  return sameBallot(a.ballot, b.ballot) && sameProposal(a.proposal, b.proposal);
}

function sameBytes(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false;
  for (let at = 0; at < a.length; at += 1) if (a[at] !== b[at]) return false;
  return true;
}

/**
 * Returns the outcome of a write, given the decision. A write has won if the decision has its operation id
 * and its bytes, whichever member proposed it.
 */
export function outcomeOf(proposal: Proposal, decision: Decision): 'won' | 'lost' {
  return sameProposal(decision.proposal, proposal) ? 'won' : 'lost';
}

/**
 * Returns the outcome of a write that timed out. Once it was proposed, it may still be chosen
 * later. Otherwise it never will be.
 */
export function outcomeOnTimeout(isProposed: boolean): 'unknown' | 'refused' {
  return isProposed ? 'unknown' : 'refused';
}

const PREFIX = '_epoch.';

/** Returns the name of the register that chooses the members of an epoch. */
export function registerOfEpoch(number: number): string {
  return `${PREFIX}${number}`;
}

/** Returns the name of the register whose promise is an acceptor's floor in an epoch: see `floor.ts`. */
export function floorRegisterOf(epoch: number): string {
  return `${registerOfEpoch(epoch)}.floor`;
}

export function isFloorRegister(name: string): boolean {
  return isOfEpochs(name) && name.endsWith('.floor');
}

/** Returns whether a register chooses the members of an epoch, and does not hold a part of a state transfer. */
export function choosesMembers(name: string): boolean {
  return isOfEpochs(name) && !name.includes('.', PREFIX.length);
}

/** Returns the epoch whose transferred state a register holds a part of; undefined for any other register. */
export function epochOfTransfer(name: string): number | undefined {
  const isPart = isOfEpochs(name) && !choosesMembers(name) && !isFloorRegister(name);
  return isPart ? Number.parseInt(name.slice(PREFIX.length), 10) : undefined;
}

const RETIRED_PREFIX = '_retired.';

/** Returns the name of the register that holds an entry of the log of retirement: see `retirement.ts`. */
export function retirementEntryOf(number: number): string {
  return `${RETIRED_PREFIX}${number}`;
}

export function isRetirementEntry(name: string): boolean {
  return name.startsWith(RETIRED_PREFIX);
}

/** Returns whether a register is the system's own. Clients never see those. */
export function isOfSystem(name: string): boolean {
  return name.startsWith('_') && (isOfEpochs(name) || isRetirementEntry(name));
}

/** Returns whether a register is about epochs. Only the system writes those. */
export function isOfEpochs(name: string): boolean {
  return name.startsWith(PREFIX);
}
