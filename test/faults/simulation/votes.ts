import type { Ballot } from '../../../src/protocol/ballot.ts';
import type { Choice } from '../../../src/protocol/epochs.ts';
import type { FastAccept, Reply, Request } from '../../../src/protocol/messages.ts';
import type { Change, Proposal, RegisterState } from '../../../src/protocol/register.ts';
import { type Disk, lastStateOn } from './disk.ts';
import { isSame, type Rule, type Seen, type Violation } from './history/history.ts';
import type { Life } from './life.ts';
import { ChosenRules } from './retirement/chosen-rules.ts';

interface Vote {
  readonly epoch: number;
  readonly ballot: Ballot;
  readonly proposal: Seen;
  /** The members on whose disk it has ever been. */
  readonly voters: Set<string>;
}

interface Register {
  readonly votes: Map<string, Vote>;
  /** The vote that was the first to be one of a quorum. */
  chosen: Vote | undefined;
  /** Which life asked to prepare at a ballot. */
  readonly preparedBy: Map<string, string>;
  /** What was asked to be accepted at a ballot. */
  readonly asked: Map<string, Seen>;
}

const text = new TextDecoder();

export function seenOf({ opId, value }: Proposal): Seen {
  return { opId, value: text.decode(value) };
}

/**
 * What nobody in the world can see: every vote that was ever on a disk, and so what is really chosen. It shares no rule
 * with the code under test; its own are the invariants of Paxos Made Simple §2.2 (P2b and what ballots are).
 */
export class Votes {
  readonly rules = new ChosenRules();
  readonly #onRules: (rules: readonly Rule[]) => void;
  /** The registers that were chosen when each epoch was. */
  readonly #inherited = new Map<number, readonly string[]>();
  /** The members of each epoch, by their number. */
  readonly #sizes = new Map<number, number>();
  readonly #diskOf: (storeId: string) => Disk | undefined;
  readonly #flag: (violation: Violation) => void;
  readonly #registers = new Map<string, Register>();
  /** Every fast accept of every life, by its number. */
  readonly #fastAccepts = new Map<string, FastAccept>();
  /** Who was the first to fast-propose anything, in each epoch. */
  readonly #homes = new Map<number, string>();
  /** The members on whose disk a ballot has been the floor, by epoch and ballot. */
  readonly #floors = new Map<string, Set<string>>();
  /** By store: the registers that it had retired when it entered its epoch. Their states are of an earlier one. */
  readonly #retiredAtEntry = new Map<string, ReadonlySet<string>>();

  constructor(
    members: number,
    flag: (violation: Violation) => void,
    diskOf: (storeId: string) => Disk | undefined = () => undefined,
    onRules: (rules: readonly Rule[]) => void = () => undefined,
  ) {
    this.#onRules = onRules;
    this.#sizes.set(0, members);
    this.#diskOf = diskOf;
    this.#flag = flag;
  }

  /** What a quorum has had on disk at one ballot; undefined where nothing is chosen. */
  chosen(name: string): Seen | undefined {
    return this.#registers.get(name)?.chosen?.proposal;
  }

  /** A commit is about to reach a disk. */
  onCommit(disk: Disk, changes: readonly Change[]): void {
    for (const { name } of changes) {
      if (this.rules.isRetiredOn(disk, name)) this.#violated('a retired register never changes', name, disk.member);
    }
  }

  /** A register's new state is on a disk. */
  onSaved(disk: Disk, { name, after }: Change): void {
    if (!disk.isGenuine) return;
    const before = disk.registers.get(name);
    if (before !== undefined && compare(after.promised, before.promised) < 0) {
      this.#violated(
        'a promise is never taken back',
        name,
        `${disk.member}: ${key(before.promised)}, ${key(after.promised)}`,
      );
    }
    if (name === floorRegister(disk.epoch)) {
      const id = `${disk.epoch}: ${key(after.promised)}`;
      this.#floors.set(id, (this.#floors.get(id) ?? new Set()).add(disk.member));
    }
    // What a sealed store takes over is no vote until it enters the next epoch.
    const isVote = !disk.isSealed || isOfEpochs(name);
    if (after.decided) this.#onKnownDecided(disk, name, after);
    else if (isVote) this.#checkVote(disk, name, after, before);
  }

  /** A store entered an epoch: from now on what it has accepted counts there. */
  onEntered(disk: Disk): void {
    this.#sizes.set(disk.epoch, disk.members.length);
    if (!disk.isGenuine) return;
    const names = [...disk.registers.keys(), ...disk.erased.keys()];
    this.#retiredAtEntry.set(disk.storeId, new Set(names.filter((name) => this.rules.isRetiredOn(disk, name))));
    for (const [name, { accepted }] of disk.registers) {
      if (accepted === null || isOfEpochs(name) || this.rules.isRetiredOn(disk, name)) continue;
      const { ballot } = accepted;
      const register = this.#of(name);
      const proposal = seenOf(accepted.proposal);
      if (isStale(register, disk.epoch, ballot, proposal)) {
        const detail = `${disk.member} enters epoch ${disk.epoch} with ${proposal.opId} at ${key(ballot)}`;
        this.#violated('a voter keeps no vote that an earlier epoch has dropped', name, detail);
      }
      this.#count(name, register, this.#voteAt(register, disk.epoch, ballot, proposal), disk.member);
    }
    for (const name of this.#inherited.get(disk.epoch) ?? []) {
      if (disk.registers.get(name)?.accepted || this.rules.isRetiredOn(disk, name)) continue;
      this.#violated('a voter holds the decisions of earlier epochs, or has retired them', name, disk.member);
    }
  }

  #checkVote(disk: Disk, name: string, after: RegisterState, before: RegisterState | undefined): void {
    if (after.accepted !== null && !isSameState(before, after)) this.#onVote(disk, name, after, before);
  }

  /** An acceptor answered: what it says must be on its disk already. */
  onAnswered(disk: Disk, epoch: number, replies: readonly Reply[]): void {
    for (const reply of replies) {
      const state = lastStateOn(disk, reply.name);
      if (reply.type === 'retired' && !this.rules.isRetiredOn(disk, reply.name)) {
        this.#violated('saved before it is answered', reply.name, `${disk.member}: retired`);
      }
      const isHeld =
        (reply.type !== 'promised' && reply.type !== 'accepted') ||
        (state !== undefined && compare(state.promised, reply.ballot) >= 0);
      if (!isHeld) this.#violated('saved before it is answered', reply.name, `${disk.member}: ${reply.type}`);
      if (reply.type === 'accepted') this.#onAnsweredVote(disk, epoch, reply.name, reply.ballot);
      if (reply.type === 'decided') this.onTold(disk.member, reply.name, seenOf(reply.decision.proposal));
    }
  }

  /** A proposer asked: a ballot belongs to one life of one member, and to one proposal. */
  onAsked(life: string, requests: readonly Request[]): void {
    for (const request of requests) {
      if (request.type === 'prepare') {
        const { preparedBy } = this.#of(request.name);
        const ballot = key(request.ballot);
        if (preparedBy.has(ballot)) {
          const detail = `${ballot}: ${preparedBy.get(ballot)}, then ${life}`;
          this.#violated('a ballot is used once', request.name, detail);
        }
        preparedBy.set(ballot, life);
      } else if (request.type === 'accept') {
        this.#bind(life, request.name, request.ballot, seenOf(request.proposal));
      }
    }
  }

  /** A member fast-proposed registers: each of them once, at a ballot of its life. Only the home does so in round 0. */
  onFastAccept(life: Life, epoch: number, fastAccept: FastAccept): void {
    const { ballot, number, writes } = fastAccept;
    const { member, incarnation } = life;
    if (key(ballot) !== `${ballot.round}/${member}/${incarnation}`) {
      this.#violated('an opening is at the ballot of its life', null, `${life} opened at ${key(ballot)}`);
    }
    if (ballot.round === 0) {
      const home = this.#homes.get(epoch) ?? member;
      this.#homes.set(epoch, home);
      if (home !== member) this.#violated('all registers have one home', null, `${home}, ${member}, in epoch ${epoch}`);
    } else for (const { name } of writes) this.#checkFastAcceptAtFloor(epoch, ballot, name);
    const id = `${key(ballot)} ${number}`;
    if (this.#fastAccepts.has(id)) this.#violated('openings have numbers of their own', null, id);
    this.#fastAccepts.set(id, fastAccept);
    for (const { name, proposal } of writes) {
      const register = this.#of(name);
      if (register.asked.has(key(ballot))) this.#violated('a life opens a register once', name, id);
      this.#bind(`${life}`, name, ballot, seenOf(proposal));
    }
  }

  /** P2c: a proposer may choose the value only if a majority has promised its ballot, and accepted nothing below it. */
  #checkFastAcceptAtFloor(epoch: number, ballot: Ballot, name: string): void {
    // Nothing is chosen in an epoch that has ended, and its stores drop their votes.
    if (this.chosen(`_epoch.${epoch + 1}`) !== undefined) return;
    const lower = [...this.#of(name).votes.values()].filter(
      (vote) => vote.epoch === epoch && compare(vote.ballot, ballot) < 0,
    );
    const promised = [...(this.#floors.get(`${epoch}: ${key(ballot)}`) ?? [])];
    const clean = promised.filter((member) => !lower.some(({ voters }) => voters.has(member)));
    if (clean.length > (this.#sizes.get(epoch) ?? 0) / 2) return;
    const detail = `${key(ballot)} is promised by [${promised}], of which [${clean}] had accepted nothing`;
    this.#violated('an opening at a floor has a finished phase 1', name, detail);
  }

  /** A home told which of its fast accepts were chosen: every write of them must be. */
  onNews(life: Life, { ballot, chosen }: FastAccept): void {
    for (const number of chosen) {
      const fastAccept = this.#fastAccepts.get(`${key(ballot)} ${number}`);
      if (fastAccept === undefined)
        this.#violated('only what is chosen is told', null, `${life}: no opening ${number}`);
      for (const { name, proposal } of fastAccept?.writes ?? []) this.onTold(`${life}`, name, seenOf(proposal));
    }
  }

  /** A store was told that what it holds of a register is chosen. */
  onNoted(disk: Disk, name: string): void {
    const state = disk.registers.get(name);
    if (disk.isGenuine && state !== undefined) this.#onKnownDecided(disk, name, state);
  }

  #bind(life: string, name: string, ballot: Ballot, proposal: Seen): void {
    const { asked } = this.#of(name);
    const earlier = asked.get(key(ballot));
    if (earlier !== undefined && !isSame(earlier, proposal)) {
      this.#violated('a ballot is bound to one proposal', name, `${key(ballot)}, by ${life}`);
    }
    asked.set(key(ballot), proposal);
  }

  /** Somebody was told that a register is decided: it must be. */
  onTold(by: string, name: string, proposal: Seen): void {
    const chosen = this.chosen(name);
    if (chosen !== undefined && isSame(chosen, proposal)) return;
    const detail = `${by} said ${proposal.opId}, while ${chosen?.opId ?? 'nothing'} was chosen`;
    this.#violated('only what is chosen is told', name, detail);
  }

  #onKnownDecided(disk: Disk, name: string, { accepted }: RegisterState): void {
    if (accepted !== null) this.onTold(`${disk.member}'s disk`, name, seenOf(accepted.proposal));
  }

  /**
   * A vote that shared a commit with a later one of the same member was on the disk only within that one; it was given all
   * the same, once it is answered.
   */
  #onAnsweredVote(disk: Disk, epoch: number, name: string, ballot: Ballot): void {
    const state = lastStateOn(disk, name);
    const register = this.#of(name);
    const proposal = register.asked.get(key(ballot));
    if (state?.accepted === undefined || state.accepted === null || proposal === undefined) return;
    if (!state.decided && compare(state.accepted.ballot, ballot) < 0) return;
    this.#count(name, register, this.#voteAt(register, epoch, ballot, proposal), disk.member);
  }

  #count(name: string, register: Register, vote: Vote, member: string): void {
    vote.voters.add(member);
    if (register.chosen === undefined && this.#isChosen(vote)) {
      this.#choose(name, register, vote);
      if (/^_epoch\.\d+$/.test(name)) this.#onEpochChosen(JSON.parse(vote.proposal.value));
    }
    this.#checkAgreement(name, register);
  }

  #choose(name: string, register: Register, vote: Vote): void {
    register.chosen = vote;
    const rules = this.rules.onChosen(name, vote.proposal.value);
    if (rules !== undefined) this.#onRules(rules);
  }

  /**
   * The next epoch is chosen, and with it what it begins with: for each register the decision that one of the sealed stores knows,
   * or else what was accepted there at the highest ballot. An erased state counts, if it was that store's last word in this epoch.
   */
  #onEpochChosen({ number, seals }: Choice): void {
    const disks = seals.flatMap((storeId) => this.#diskOf(storeId) ?? []);
    for (const name of new Set(disks.flatMap(({ registers, erased }) => [...registers.keys(), ...erased.keys()]))) {
      if (isOfEpochs(name)) continue;
      const voters = disks.filter(({ storeId }) => !this.#retiredAtEntry.get(storeId)?.has(name));
      const held = voters.flatMap((disk) => lastStateOn(disk, name) ?? []);
      const decided = held.find((state) => state.decided)?.accepted;
      const accepted = held.flatMap((state) => state.accepted ?? []).sort((a, b) => compare(b.ballot, a.ballot));
      const transferredState = decided ?? accepted[0];
      if (transferredState === undefined) continue;
      const register = this.#of(name);
      const vote = this.#voteAt(register, number, transferredState.ballot, seenOf(transferredState.proposal));
      if (register.chosen === undefined) this.#choose(name, register, vote);
      this.#checkAgreement(name, register);
    }
    const chosen = [...this.#registers.keys()].filter((name) => !isOfEpochs(name) && this.chosen(name) !== undefined);
    this.#inherited.set(number, chosen);
  }

  #voteAt(register: Register, epoch: number, ballot: Ballot, proposal: Seen): Vote {
    const id = `${epoch}: ${key(ballot)}`;
    const vote = register.votes.get(id) ?? { epoch, ballot, proposal, voters: new Set() };
    register.votes.set(id, vote);
    return vote;
  }

  #onVote(disk: Disk, name: string, after: RegisterState, before: RegisterState | undefined): void {
    const { accepted } = after;
    if (accepted === null) return;
    const { ballot } = accepted;
    const proposal = seenOf(accepted.proposal);
    const register = this.#of(name);
    if (before !== undefined && compare(ballot, before.promised) < 0) {
      this.#violated('nothing is accepted below a promise', name, `${disk.member}: ${key(ballot)}`);
    }
    // A floor in the same commit may have come after the vote.
    const isEarlier = !isOfEpochs(name) && !disk.journal.at(-1)?.includes(floorRegister(disk.epoch));
    const floor = isEarlier ? disk.registers.get(floorRegister(disk.epoch))?.promised : undefined;
    if (floor !== undefined && compare(ballot, floor) < 0) {
      this.#violated('nothing is accepted below the floor', name, `${disk.member}: ${key(ballot)}`);
    }
    if (compare(ballot, after.promised) > 0) {
      this.#violated('to accept is to promise', name, `${disk.member}: ${key(ballot)} above ${key(after.promised)}`);
    }
    const vote = this.#voteAt(register, disk.epoch, ballot, proposal);
    if (!isSame(vote.proposal, proposal)) {
      this.#violated('one proposal a ballot', name, `${key(ballot)}: ${vote.proposal.opId}, ${proposal.opId}`);
      return;
    }
    this.#count(name, register, vote, disk.member);
  }

  /** P2b: once a proposal is chosen, every proposal of a higher ballot that any acceptor accepts is the same. */
  #checkAgreement(name: string, { chosen, votes }: Register): void {
    if (chosen === undefined) return;
    for (const vote of votes.values()) {
      if (isSame(vote.proposal, chosen.proposal)) continue;
      const isChosen = this.#isChosen(vote);
      if (!isChosen && (vote.epoch - chosen.epoch || compare(vote.ballot, chosen.ballot)) < 0) continue;
      const at = ({ epoch, ballot }: Vote) => `${key(ballot)} in epoch ${epoch}`;
      const detail = `${chosen.proposal.opId} at ${at(chosen)}, ${vote.proposal.opId} at ${at(vote)}`;
      this.#violated(
        isChosen ? 'one proposal is chosen' : 'nothing else is accepted above what is chosen',
        name,
        detail,
      );
    }
  }

  /** By a majority; of round 0, which has no phase 1, by one that the home is in. */
  #isChosen({ epoch, ballot, voters }: Vote): boolean {
    const members = this.#sizes.get(epoch) ?? Number.POSITIVE_INFINITY;
    return voters.size > members / 2 && (ballot.round > 0 || voters.has(ballot.member));
  }

  #of(name: string): Register {
    const known = this.#registers.get(name);
    if (known !== undefined) return known;
    const register: Register = { votes: new Map(), chosen: undefined, preparedBy: new Map(), asked: new Map() };
    this.#registers.set(name, register);
    return register;
  }

  #violated(property: string, register: string | null, detail: string): void {
    this.#flag({ property, register, detail });
  }
}

/** Returns whether a vote is neither for the chosen proposal, nor one that was cast in an epoch or later. */
function isStale({ chosen, votes }: Register, epoch: number, ballot: Ballot, proposal: Seen): boolean {
  if (chosen !== undefined && isSame(chosen.proposal, proposal)) return false;
  return ![...votes.values()].some((vote) => vote.epoch >= epoch && compare(vote.ballot, ballot) === 0);
}

/** Registers of epochs have their votes after a store is sealed, too. */
function isOfEpochs(name: string): boolean {
  return name.startsWith('_epoch.');
}

function floorRegister(epoch: number): string {
  return `_epoch.${epoch}.floor`;
}

function key({ round, member, incarnation }: Ballot): string {
  return `${round}/${member}/${incarnation}`;
}

function compare(a: Ballot, b: Ballot): number {
  if (a.round !== b.round) return a.round - b.round;
  if (a.member !== b.member) return a.member < b.member ? -1 : 1;
  return a.incarnation - b.incarnation;
}

function isSameState(before: RegisterState | undefined, after: RegisterState): boolean {
  return before?.accepted === after.accepted;
}
