import { onRequest, type Verdict } from './acceptor.ts';
import { compareBallots, higherBallot, type MemberId, NO_BALLOT } from './ballot.ts';
import type { Credentials, PeerRecord } from './membership.ts';
import type { Request } from './messages.ts';
import { majority } from './quorum.ts';
import { type Accepted, isOfEpochs, type Proposal, type RegisterState, sameAccepted } from './register.ts';

/*
 * Members change from one epoch to the next. A majority seals the old epoch, which ends its votes. The register of the
 * next epoch chooses the new members, by Paxos among the old ones. A new member copies what the sealed stores hold,
 * as decided, and only then votes in the new epoch. docs/internals/PROTOCOL.md has the proof.
 */

/** The epoch of a learner: a store that has no vote yet, and copies what the members hold until they name it. */
export const NO_EPOCH = -1;

/** Stands for the store of a member that nobody has heard of since it had a vote. No store has this id. */
export const UNKNOWN_STORE = '-';

/** A member of an epoch, and the one store that votes for it. */
export interface Replica {
  readonly member: MemberId;
  readonly storeId: string;
}

/** The members of one epoch, in the order in which they take charge of the writes: the first is the home. */
export interface Epoch {
  /** From 0, the epoch in which the cluster was made. */
  readonly number: number;
  readonly replicas: readonly Replica[];
}

/** An operator's request to change the members. */
export interface MembershipChange {
  readonly remove: readonly MemberId[];
  /** New members, or new stores for members that have lost theirs. */
  readonly add: readonly Replica[];
  /** The present home unless given. */
  readonly home?: MemberId | undefined;
}

/** Returns the replicas of the next epoch: the home first, and the others by name. */
export function replicasAfter(
  { replicas }: Epoch,
  { remove, add, home = replicas[0]?.member }: MembershipChange,
): readonly Replica[] {
  const isGone = ({ member }: Replica) => remove.includes(member) || add.some((replica) => replica.member === member);
  const next = [...replicas.filter((replica) => !isGone(replica)), ...add].sort((a, b) =>
    a.member < b.member ? -1 : 1,
  );
  return [...next.filter(({ member }) => member === home), ...next.filter(({ member }) => member !== home)];
}

/** The value of the register of an epoch: its members, and how the epoch before it ended. */
export interface Choice extends Epoch {
  /** The sealed stores that count: the new epoch begins with their registers. See `bestSeals`. */
  readonly seals: readonly string[];
  /** The registers that hold the transferred state: see `transferred`. */
  readonly transferredState: readonly string[];
  /** The ends of the journals of those stores at their seals. A stored choice may list those of learners too. */
  readonly journals: readonly JournalBefore[];
}

/** The journal of a store, up to a commit from before an epoch. */
export interface JournalBefore extends Replica {
  readonly commit: number;
}

/** A sealed store, with the commits up to which it holds the decisions in the journals of others. */
export interface Seal extends JournalBefore {
  readonly follows: readonly { readonly storeId: string; readonly commit: number }[];
}

/** The state of a register in one store; undefined if it has none. */
export type Held = Pick<RegisterState, 'accepted' | 'decided'> | undefined;

const PATIENCE_MS = 2_000;
/** Members that keep up have followed each other to within a second or two, which is about this many commits. */
const USUAL_LAG_COMMITS = 1_024;
/** An upper bound for the bytes around a register in a state transfer: its ballot and some lengths. */
const AROUND_BYTES = 128;
const NO_PROPOSAL: Proposal = { opId: '', value: new Uint8Array() };

/** Makes a sealed acceptor adopt the state that a member of the next epoch holds. Members never send it. */
export interface Adopt {
  readonly type: 'adopt';
  readonly name: string;
  readonly held: Held;
}

/**
 * Applies a request at a sealed acceptor. It promises and accepts nothing, and does not say that it holds nothing,
 * because the next epoch may have decided the register. It goes on voting on registers of epochs, for they end its own.
 */
export function onSealedRequest(state: RegisterState, request: Request | Adopt): Verdict {
  if (request.type === 'adopt') return { state: adopted(state, request.held), reply: null };
  const isAnswered = state.decided || request.type === 'decide' || isOfEpochs(request.name);
  return isAnswered ? onRequest(state, request) : { state, reply: null };
}

/** Returns whether an epoch has ended: a majority of its members has sealed the stores that it names. */
export function hasEnded({ replicas }: Epoch, seals: readonly string[]): boolean {
  return replicas.filter(({ storeId }) => seals.includes(storeId)).length >= majority(replicas.length);
}

/**
 * Returns whether enough sealed stores are members of the next epoch. Only they can enter it by themselves: all others
 * copy one of them. So they must outnumber the stores that may be lost, a minority of either epoch.
 * @param next the replicas of the next epoch.
 */
export function hasContinuing({ replicas }: Epoch, next: readonly Replica[], seals: readonly string[]): boolean {
  const continuing = next.filter(({ storeId }) => seals.includes(storeId));
  return continuing.length >= continuingNeeded(replicas.length, next.length);
}

/** Returns the commit up to which a sealed store holds the decisions in the journal of another one. */
export function followedOf({ follows }: Seal, { storeId }: Replica): number {
  return follows.find((one) => one.storeId === storeId)?.commit ?? 0;
}

/** Returns the most commits that a sealed store has left to follow in the journal of one of the others. */
export function commitsBehind(seal: Seal, seals: readonly Seal[]): number {
  return Math.max(0, ...seals.map((other) => (other === seal ? 0 : other.commit - followedOf(seal, other))));
}

/**
 * Picks the seals that count. Any set that is enough is safe. Writes pause while its journals are compared, from where
 * the slowest store is, and a store that is left out has to copy before it votes. So this is the largest set that is
 * not much further apart than the closest one.
 * @param isEnough see `hasEnded` and `hasContinuing`. It holds for all of the seals together.
 * @param slackCommits how much further apart it may be than twice the closest one.
 */
export function bestSeals<One extends Seal>(
  seals: readonly One[],
  isEnough: (some: readonly One[]) => boolean,
  slackCommits = USUAL_LAG_COMMITS,
): readonly One[] {
  const sets = Array.from({ length: 2 ** seals.length }, (_, mask) => seals.filter((_, at) => (mask >> at) & 1))
    .filter(isEnough)
    .map((some) => ({ some, lag: Math.max(0, ...some.map((seal) => commitsBehind(seal, some))) }));
  const lagMax = 2 * Math.min(...sets.map(({ lag }) => lag)) + slackCommits;
  const [best] = sets.filter(({ lag }) => lag <= lagMax).sort((a, b) => b.some.length - a.some.length || a.lag - b.lag);
  return best?.some ?? seals;
}

/**
 * Returns whether a store that a later epoch does not name is no longer needed. Every voter of the next epoch holds all
 * earlier decisions, so it is enough if one of them keeps its disk. If yet another epoch has followed, the next one had
 * enough voters.
 * @param own the epoch of the store, and how many members it has.
 * @param voters how many members are known to vote in a later epoch.
 */
export function isOver(
  own: { readonly epoch: number; readonly members: number },
  later: Epoch,
  voters: number,
): boolean {
  return later.number > own.epoch + 1 || voters >= continuingNeeded(own.members, later.replicas.length);
}

/**
 * Returns how long a sealed member waits before it ends the epoch itself: the member that began may be gone.
 * @param chance from 0 to 1, different for each member, so that not all begin at once.
 */
export function patienceMs(chance: number): number {
  return PATIENCE_MS * (1 + chance);
}

/** Returns the number of tolerated disk losses, plus one. */
function continuingNeeded(members: number, next: number): number {
  const minorityOf = (count: number) => count - majority(count);
  return Math.min(minorityOf(members), minorityOf(next)) + 1;
}

/**
 * Returns whether the next epoch must be told of a register, because not all sealed stores know its decision. What one
 * store alone has accepted may have been chosen together with stores that are not sealed.
 * @param held what each sealed store holds.
 */
export function mustTransfer(held: readonly Held[]): boolean {
  return held.some((one) => one !== undefined && one.accepted !== null) && !held.every((one) => one?.decided === true);
}

/**
 * Returns what a register is decided with in the next epoch; null if it is still empty there. Paxos Made Simple §2.2: a
 * value that was chosen is accepted by a member of every majority, and at every higher ballot. So it is the highest
 * here.
 * @param held what each sealed store holds. They must be a majority.
 */
export function transferred(held: readonly Held[]): Accepted | null {
  let highest: Accepted | null = null;
  for (const one of held) {
    if (one === undefined || one.accepted === null) continue;
    if (one.decided) return one.accepted;
    if (highest === null || compareBallots(one.accepted.ballot, highest.ballot) > 0) highest = one.accepted;
  }
  return highest;
}

/**
 * Cuts a state transfer into parts that fit into one register each. A larger register of a client has its own part.
 * @param bytesMax the most bytes of one part.
 */
export function transferParts<One extends { readonly name: string; readonly accepted: Accepted | null }>(
  transferredState: readonly One[],
  bytesMax: number,
): readonly (readonly One[])[] {
  const parts: One[][] = [];
  let room = 0;
  for (const one of transferredState) {
    const { opId, value } = one.accepted?.proposal ?? NO_PROPOSAL;
    const bytes = one.name.length + opId.length + value.length + AROUND_BYTES;
    if (parts.length === 0 || bytes > room) {
      parts.push([]);
      room = bytesMax;
    }
    parts.at(-1)?.push(one);
    room -= bytes;
  }
  return parts;
}

/**
 * Returns the state with which a store that was not among the sealed ones begins the next epoch. What it accepted
 * before may not have been chosen, so it adopts what a member of that epoch holds. It has voted on nothing there
 * yet, so this is as if it received the accept request late. An old promise stays: it can only refuse more.
 */
export function adopted(own: RegisterState, held: Held): RegisterState {
  const { accepted, decided } = held ?? { accepted: null, decided: false };
  const isSame = own.accepted === accepted || (own.accepted && accepted && sameAccepted(own.accepted, accepted));
  if (own.decided || (isSame && !decided)) return own;
  return { promised: higherBallot(own.promised, accepted?.ballot ?? NO_BALLOT), accepted, decided };
}

/** Returns the records of the peers of an epoch. Records of stores that it does not name are replaced. */
export function peersIn(
  { replicas }: Pick<Epoch, 'replicas'>,
  self: MemberId,
  records: ReadonlyMap<MemberId, PeerRecord>,
): ReadonlyMap<MemberId, PeerRecord> {
  const peers = new Map<MemberId, PeerRecord>();
  for (const { member, storeId } of replicas) {
    if (member === self) continue;
    const known = records.get(member);
    const met = known?.storeId === storeId ? known : { storeId, incarnation: 0, session: '', commits: 0 };
    peers.set(member, { ...met, enrolled: true });
  }
  return peers;
}

/** Returns whether a store may enter an epoch: one that names it, and later than the one that it was in. */
export function mayEnter(
  own: { readonly epoch: number; readonly storeId: string },
  { number, replicas }: Epoch,
): boolean {
  return number > own.epoch && replicas.some(({ storeId }) => storeId === own.storeId);
}

/**
 * Returns whether a page of a journal shows a store as it was when it reported a seal or an epoch, or later. Between
 * epochs no member admits another, so an old copy of the store could answer in its place.
 */
export function isRecent({ commits }: Pick<Credentials, 'commits'>, reported: JournalBefore): boolean {
  return commits >= reported.commit;
}

/**
 * Returns which journals a member that votes in an epoch holds already, and how far: those of the seals that count, up to
 * the seal. Any other journal may have votes that nobody collected.
 */
export function heldJournals({ journals, seals }: Choice, self: MemberId): readonly JournalBefore[] {
  return journals.filter(({ member, storeId }) => member !== self && seals.includes(storeId));
}
