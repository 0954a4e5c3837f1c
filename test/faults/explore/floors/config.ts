import type { Ballot, MemberId } from '../../../../src/protocol/ballot.ts';
import type { Reply } from '../../../../src/protocol/messages.ts';
import type { Inquiry } from '../../../../src/protocol/reader.ts';
import type { Accepted, RegisterState } from '../../../../src/protocol/register.ts';
import { Retirements } from '../../../../src/protocol/retirement.ts';
import { type Rules as ProtocolRules, RULES } from '../../../../src/protocol/rules.ts';

/*
 * A model configuration with one register and three members. A message stays in the network once it is sent, so it may arrive at any
 * later time, any number of times, or never. Each part remembers what it has sent and answered.
 */

export const MEMBERS = ['a', 'b', 'c'] as const;
export const REGISTER = 'r';
/** The operation id of the write that is passed on. */
export const PASSED = 'passed';
/** The home of each epoch. */
export const HOMES = ['a', 'c'] as const;

/** Returns the rules of a store that has applied a number of entries. */
export function rulesAfter(entries: number): Retirements {
  return entries === 0 ? NO_RULES : ONE_RULE;
}
const [NO_RULES, ONE_RULE] = [new Retirements(), new Retirements()];
ONE_RULE.apply([{ kind: 'name', name: REGISTER }]);

/** What one member may do as a proposer. */
export interface Budget {
  readonly floors: number;
  readonly writes: number;
  readonly restarts: number;
}

export interface ModelConfig {
  readonly title: string;
  readonly budgets: Partial<Record<MemberId, Partial<Budget>>>;
  /** The ballot of one round with both phases. */
  readonly rival?: Ballot;
  readonly hasReader?: true;
  readonly hasSecondEpoch?: true;
  /** Whether each store may apply a rule that retires the register, at any step. It erases the register at once. */
  readonly retires?: true;
  /** The member that has passed the write `PASSED` on, and counts the votes on fast accepts. The rival is its own round. */
  readonly forwarder?: MemberId;
  /** Whether no timer ever fires. The forwarder must then learn the outcome all the same. */
  readonly hasNoClock?: true;
}

/** A proposal at a ballot in an epoch. */
export interface Vote extends Accepted {
  readonly epoch: number;
}

/** An acceptor's answer to a fast accept, once it is saved. */
export interface Answer {
  readonly fastAccept: Vote;
  readonly reply: Reply;
}

export interface Store {
  readonly epoch: number;
  readonly isSealed: boolean;
  /** The entries of the log of retirement that it has applied: none, or the one that retires the register. */
  readonly entries: 0 | 1;
  readonly state: RegisterState;
  /** The state of the register that holds the floor of this epoch. */
  readonly floor: RegisterState;
  /** The floors that it has reported in this epoch. */
  readonly reported: readonly Ballot[];
  /** Its promise to the rival, with what it had accepted. */
  readonly promise: { readonly accepted: Accepted | null } | null;
  /** Everything that it has ever accepted. */
  readonly votes: readonly Vote[];
  /** All its answers to fast accepts, in a model configuration with a forwarder. */
  readonly answers: readonly Answer[];
}

/** A member as a proposer. */
export interface FastProposer {
  readonly left: Budget;
  readonly incarnation: number;
  /** Round 0 at the home, or the floor that it raises. */
  readonly ballot: Ballot | null;
  /** The members whose journals it has read for that floor. */
  readonly read: readonly MemberId[];
  /** The fast accept that its own acceptor has not answered yet. */
  readonly unsaved: Vote | null;
  readonly raises: readonly { readonly epoch: number; readonly ballot: Ballot }[];
  readonly fastAccepts: readonly Vote[];
}

export interface Others {
  /** What the forwarder has told its client: that it refuses the write, or which value the register has. */
  readonly told: 'refused' | { readonly value: string } | null;
  /** The accept request of the rival. */
  readonly rival: Vote | null;
  /** A read in epoch 0, and whether a value was chosen or a majority had retired the register when it began. */
  readonly read: { readonly inquiry: Inquiry; readonly isLate: boolean } | null;
  /** The choice of epoch 1. An entry of the log that was applied by then is chosen, so it is carried over too. */
  readonly choice: {
    readonly seals: readonly MemberId[];
    readonly transferredState: Accepted | null;
    readonly entries: number;
  } | null;
}

export interface State {
  readonly stores: readonly Store[];
  readonly fastProposers: readonly FastProposer[];
  readonly others: Others;
}

/** The rules under search, which are those that a member runs by, and the order in which a member applies them. */
export interface Rules extends ProtocolRules {
  readonly readsAfterPromise: boolean;
  /** Whether a vote in a journal keeps its register from being fast-proposed, even if a quorum read says "empty". */
  readonly distrustsEmptyReads: boolean;
  readonly savesFloor: boolean;
  /** Whether a member that restarts, or enters an epoch, gives up its floor. */
  readonly startsAgain: boolean;
  /** Whether a write counts as proposed once it was passed on. */
  readonly passingIsProposing: boolean;
  /** Whether the forwarder keeps it to itself that the fast proposer has declined its write. */
  readonly hidesRefusals: boolean;
}

export const SHIPPED: Rules = Object.freeze({
  ...RULES,
  readsAfterPromise: true,
  distrustsEmptyReads: true,
  savesFloor: true,
  startsAgain: true,
  passingIsProposing: true,
  hidesRefusals: true,
});
