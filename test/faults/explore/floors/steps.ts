import { type Ballot, formatBallot, higherBallot, NO_BALLOT, sameBallot } from '../../../../src/protocol/ballot.ts';
import { isFloor } from '../../../../src/protocol/floor.ts';
import type { Reply, Request } from '../../../../src/protocol/messages.ts';
import type { Round } from '../../../../src/protocol/proposer.ts';
import { floorRegisterOf, type Proposal, UNTOUCHED } from '../../../../src/protocol/register.ts';
import { chosenIn, violationIn } from './checker.ts';
import {
  type Answer,
  type FastProposer,
  HOMES,
  MEMBERS,
  type ModelConfig,
  REGISTER as name,
  type Others,
  PASSED,
  type Rules,
  rulesAfter,
  type State,
  type Store,
  type Vote,
} from './config.ts';
import { conclusions, lingers } from './learning.ts';

/** A next state, and how to tell the way there. */
export type Step = readonly [next: State, tell: () => string];

const MAJORITIES = [
  [0, 1],
  [0, 2],
  [1, 2],
] as const;

const RETIRED = { entries: 1, state: UNTOUCHED } as const;

export function initialState({ budgets }: ModelConfig, rules: Rules): State {
  const store = {
    epoch: 0,
    isSealed: false,
    entries: 0 as const,
    state: UNTOUCHED,
    floor: UNTOUCHED,
    reported: [],
    promise: null,
    votes: [],
    answers: [],
  };
  const fastProposers = MEMBERS.map((member) => ({
    left: { floors: 0, writes: 0, restarts: 0, ...budgets[member] },
    incarnation: 1,
    ballot: member === HOMES[0] ? rules.fastAcceptBallot(member, 1) : null,
    ...{ read: [], unsaved: null, raises: [], fastAccepts: [] },
  }));
  return {
    stores: MEMBERS.map(() => store),
    fastProposers,
    others: { told: null, rival: null, read: null, choice: null },
  };
}

/** Lists everything that can happen next. */
export class Steps {
  readonly all: Step[] = [];
  readonly #spec: ModelConfig;
  readonly #rules: Rules;
  readonly #state: State;

  constructor(spec: ModelConfig, rules: Rules, state: State) {
    this.#spec = spec;
    this.#rules = rules;
    this.#state = state;
    for (const at of MEMBERS.keys()) {
      this.#raise(at);
      this.#readJournals(at);
      this.#open(at);
      this.#restart(at);
      this.#deliverTo(at);
      if (spec.retires && this.#store(at).entries === 0) this.#add(at, { store: RETIRED }, () => 'retires the name');
      if (spec.hasReader) this.#query(at);
      if (spec.hasSecondEpoch) this.#changeEpoch(at);
    }
    this.#answerClient();
    for (const majority of MAJORITIES) {
      if (spec.rival !== undefined) this.#bindRival(spec.rival, majority);
      if (spec.hasSecondEpoch) this.#chooseEpoch(majority);
    }
  }

  #store(at: number): Store {
    return this.#state.stores[at] as Store;
  }

  #fastProposer(at: number): FastProposer {
    return this.#state.fastProposers[at] as FastProposer;
  }

  /** Adds a step that changes the parts of one member, and those that belong to none. */
  #add(
    at: number,
    changed: { store?: Partial<Store>; fastProposer?: Partial<FastProposer>; others?: Partial<Others> },
    tell: () => string,
  ): void {
    const { stores, fastProposers, others } = this.#state;
    const next = {
      stores: changed.store ? stores.with(at, { ...this.#store(at), ...changed.store }) : stores,
      fastProposers: changed.fastProposer
        ? fastProposers.with(at, { ...this.#fastProposer(at), ...changed.fastProposer })
        : fastProposers,
      others: changed.others ? { ...others, ...changed.others } : others,
    };
    this.all.push([next, () => `${MEMBERS[at]} ${tell()}`]);
  }

  /** Picks a ballot above the floor of any one member. */
  #raise(at: number): void {
    const { left, incarnation, ballot: last, raises } = this.#fastProposer(at);
    if (left.floors === 0) return;
    for (const { floor } of this.#state.stores) {
      const seen = higherBallot(floor.promised, last ?? NO_BALLOT);
      const ballot = this.#rules.newBallotSource(MEMBERS[at] as string, incarnation).nextFloor(seen);
      const sent = [...raises, { epoch: this.#store(at).epoch, ballot }];
      const fastProposer = { left: { ...left, floors: left.floors - 1 }, ballot, read: [], raises: sent };
      this.#add(at, { fastProposer }, () => `asks all to raise the floor to ${formatBallot(ballot)}`);
    }
  }

  #hasPromised(at: number, ballot: Ballot): boolean {
    return this.#store(at).reported.some(
      (floor) => this.#rules.journalEndFor(ballot, { floor, commit: 0 }) !== undefined,
    );
  }

  #readJournals(at: number): void {
    const { ballot, read } = this.#fastProposer(at);
    if (ballot === null || !isFloor(ballot)) return;
    for (const [from, peer] of MEMBERS.entries()) {
      if (read.includes(peer) || this.#store(from).epoch !== this.#store(at).epoch) continue;
      if (this.#rules.readsAfterPromise && !this.#hasPromised(from, ballot)) continue;
      const changed = {
        store: this.#afterCopying(at, this.#store(from).entries, this.#stateAfterReading(at, from, ballot)),
        fastProposer: { read: [...read, peer].sort() },
      };
      this.#add(at, changed, () => `reads the journal of ${peer}`);
    }
  }

  /** Returns what changes in a store that gets a state from another one, and the number of entries applied there. */
  #afterCopying(at: number, entries: number, state: Store['state']): Partial<Store> {
    const own = this.#store(at).entries;
    if (this.#rules.mustTakeRules(own, entries)) return RETIRED;
    return rulesAfter(own).covers(name) ? {} : { state };
  }

  #stateAfterReading(at: number, from: number, ballot: Ballot): Store['state'] {
    const rules = this.#rules;
    const [own, theirs] = [this.#store(at).state, this.#store(from).state];
    if (theirs.accepted === null || own !== UNTOUCHED) return own;
    const decision = rules.decisionIn(theirs);
    if (decision !== null) return rules.onRequest(own, { type: 'decide', name, decision }).state;
    const isReadAsEmpty = this.#state.stores.filter(({ state }) => state.accepted === null).length >= 2;
    if (isReadAsEmpty && !rules.distrustsEmptyReads) return own;
    return rules.onReserve(own, { type: 'reserve', name, ballot }).state;
  }

  #open(at: number): void {
    const rules = this.#rules;
    const { left, ballot, read, unsaved, fastAccepts } = this.#fastProposer(at);
    const { epoch, entries, state, floor } = this.#store(at);
    if (rules.isClosed(rulesAfter(entries), name)) return;
    if (left.writes === 0 || ballot === null || rules.isOutbid(ballot, floor.promised)) return;
    const counted = read.filter(
      (peer) => rules.readsAfterPromise || this.#hasPromised(MEMBERS.indexOf(peer as 'a'), ballot),
    );
    if (isFloor(ballot) && counted.length < rules.journalsForFastPath(MEMBERS.length)) return;
    if (!rules.mayFastPropose(state === UNTOUCHED ? undefined : state, unsaved !== null)) return;
    for (const value of [`${MEMBERS[at]}${fastAccepts.length + 1}`, ...(this.#spec.forwarder ? [PASSED] : [])]) {
      const vote = { epoch, ballot, proposal: proposalOf(value) };
      const fastProposer = {
        left: { ...left, writes: left.writes - 1 },
        unsaved: vote,
        fastAccepts: [...fastAccepts, vote],
      };
      this.#add(at, { fastProposer }, () => `opens ${describe(vote)}`);
    }
  }

  /** Lets the forwarder count votes, or give its write up. */
  #answerClient(): void {
    const rules = this.#rules;
    const { told, rival } = this.#state.others;
    const at = MEMBERS.indexOf(this.#spec.forwarder as 'a');
    if (at < 0 || told !== null) return;
    const { state } = this.#store(at);
    for (const { decides, markDecided } of conclusions(this.#spec, rules, this.#state)) {
      const value = decides[0]?.decision.proposal.opId ?? '';
      const store = markDecided.length > 0 && state.accepted !== null ? { state: { ...state, decided: true } } : {};
      this.#add(at, { store, others: { told: { value } } }, () => `counts a quorum for "${value}"`);
    }
    const others = { told: 'refused' } as const;
    if (rules.outcomeOnTimeout(rules.passingIsProposing || rival !== null) === 'refused') {
      this.#add(at, { others }, () => 'refuses its write, whose time is up');
    }
    if (!rules.hidesRefusals && rival !== null) this.#add(at, { others }, () => 'refuses its write, as the opener did');
  }

  #restart(at: number): void {
    const { left } = this.#fastProposer(at);
    if (left.restarts === 0) return;
    const fastProposer = {
      ...this.#nextIncarnation(at, this.#store(at).epoch),
      left: { ...left, restarts: left.restarts - 1 },
    };
    this.#add(at, { fastProposer, store: this.#rules.savesFloor ? {} : { floor: UNTOUCHED } }, () => 'restarts');
  }

  #nextIncarnation(at: number, epoch: number): Partial<FastProposer> {
    const incarnation = this.#fastProposer(at).incarnation + 1;
    const { ballot } = this.#fastProposer(at);
    if (!this.#rules.startsAgain && ballot !== null && isFloor(ballot)) return { incarnation, unsaved: null };
    const home = HOMES[epoch] === MEMBERS[at] ? this.#rules.fastAcceptBallot(MEMBERS[at] as string, incarnation) : null;
    return { incarnation, ballot: home, read: [], unsaved: null };
  }

  /** Gives an acceptor any message of its epoch. Its own member's fast accepts reach it in memory, once. */
  #deliverTo(at: number): void {
    const store = this.#store(at);
    const { unsaved } = this.#fastProposer(at);
    const { rival } = this.#state.others;
    for (const [from, { raises, fastAccepts }] of this.#state.fastProposers.entries()) {
      for (const { epoch, ballot } of raises) if (epoch === store.epoch) this.#onRaise(at, ballot);
      for (const vote of from === at ? [] : fastAccepts) this.#onFastAccept(at, vote);
    }
    if (unsaved !== null) this.#onFastAccept(at, unsaved, { unsaved: null });
    if (rival !== null) this.#onAccept(at, rival);
    else if (this.#spec.rival !== undefined && store.epoch === 0) this.#onPrepare(at, this.#spec.rival);
  }

  #onPrepare(at: number, ballot: Ballot): void {
    const store = this.#store(at);
    const { state, reply } = this.#answer(store, { type: 'prepare', name, ballot });
    if (reply?.type !== 'promised') return;
    this.#add(
      at,
      { store: { state, promise: { accepted: reply.accepted } } },
      () => `promises ${formatBallot(ballot)}`,
    );
  }

  #onRaise(at: number, ballot: Ballot): void {
    const store = this.#store(at);
    const { state: floor } = this.#rules.onRaise(store.floor, {
      type: 'raise',
      name: floorRegisterOf(store.epoch),
      ballot,
    });
    if (floor === store.floor) return;
    const isNew = !store.reported.some((one) => sameBallot(one, floor.promised));
    const reported = isNew ? [...store.reported, floor.promised] : store.reported;
    this.#add(at, { store: { floor, reported } }, () => `raises its floor to ${formatBallot(floor.promised)}`);
  }

  /** @param fastProposer set for the fast accept of the acceptor's own member. */
  #onFastAccept(at: number, vote: Vote, fastProposer?: Partial<FastProposer>): void {
    const { hasNoClock, forwarder } = this.#spec;
    if (hasNoClock && fastProposer === undefined && lingers(this.#spec, this.#rules, MEMBERS[at] as string, vote))
      return;
    this.#onAccept(at, vote, fastProposer, forwarder !== undefined);
  }

  #onAccept(at: number, vote: Vote, fastProposer?: Partial<FastProposer>, keepsAnswer = false): void {
    const store = this.#store(at);
    if (vote.epoch !== store.epoch) return;
    const { state, reply } = this.#answer(store, {
      type: 'accept',
      name,
      ballot: vote.ballot,
      proposal: vote.proposal,
    });
    // A store may hold the proposal already, from its donor. It votes for it by answering.
    const isAccepted = reply?.type === 'accepted' && !store.votes.some((one) => describe(one) === describe(vote));
    const answers = keepsAnswer && reply !== null ? including(store.answers, vote, reply) : store.answers;
    if (!isAccepted && fastProposer === undefined && answers === store.answers) return;
    const votes = isAccepted ? [...store.votes, vote] : store.votes;
    const changed = { store: { state, votes, answers }, ...(fastProposer && { fastProposer }) };
    this.#add(at, changed, () => `${isAccepted ? 'accepts' : 'rejects'} ${describe(vote)}`);
  }

  /** Answers as `Acceptor` does. */
  #answer({ isSealed, entries, state, floor }: Store, request: Request) {
    if (rulesAfter(entries).covers(name)) return this.#rules.onRetiredRequest(state, request);
    if (isSealed) return this.#rules.onSealedRequest(state, request);
    const reply = isFloor(floor.promised) ? this.#rules.rejectionByFloor(floor.promised, state, request) : undefined;
    return reply === undefined ? this.#rules.onRequest(state, request) : { state, reply };
  }

  #bindRival(ballot: Ballot, majority: readonly number[]): void {
    if (this.#state.others.rival !== null) return;
    let round: Round = this.#rules.startRound(name, ballot, proposalOf(this.#spec.forwarder ? PASSED : 'rival'));
    for (const at of majority) {
      const { promise } = this.#store(at);
      if (promise === null) return;
      round = this.#rules.onReply(
        round,
        MEMBERS[at] as string,
        { type: 'promised', name, ballot, ...promise },
        MEMBERS.length,
      );
    }
    if (round.phase !== 'accepting') return;
    const rival = { epoch: 0, ballot, proposal: round.proposal };
    // The promises can have no further effect.
    const stores = this.#state.stores.map((store) => ({ ...store, promise: null }));
    const next = { ...this.#state, stores, others: { ...this.#state.others, rival } };
    this.all.push([next, () => `the rival sends ${describe(rival)}`]);
  }

  #query(at: number): void {
    const { read } = this.#state.others;
    const { reply } = this.#answer(this.#store(at), { type: 'query', name });
    if (reply === null || this.#store(at).epoch > 0) return;
    const isLate = () =>
      chosenIn(this.#state).length > 0 || this.#state.stores.filter(({ entries }) => entries > 0).length >= 2;
    const before = read ?? { inquiry: this.#rules.startInquiry(name), isLate: isLate() };
    const inquiry = this.#rules.onAnswer(before.inquiry, MEMBERS[at] as string, reply);
    if (inquiry === before.inquiry) return;
    // The order of the answers does not matter to the finding.
    const answers = inquiry.answers.toSorted((one, other) => (one.from < other.from ? -1 : 1));
    const others = { ...this.#state.others, read: { ...before, inquiry: { ...inquiry, answers } } };
    const { type } = this.#rules.findingOf(inquiry, MEMBERS.length);
    const isOver = answers.length === MEMBERS.length || (type !== 'pending' && type !== 'divided');
    // A read changes no store, so whatever can follow a correct one is also searched without it.
    if (isOver && violationIn({ ...this.#state, others }, this.#rules) === undefined) return;
    this.#add(at, { others }, () => 'answers the reader');
  }

  #chooseEpoch(majority: readonly number[]): void {
    const sealed = majority.map((at) => this.#store(at));
    if (this.#state.others.choice !== null || !sealed.every(({ isSealed }) => isSealed)) return;
    const seals = majority.map((at) => MEMBERS[at] as string);
    // The member that compares the stores has no rules of its own.
    const taken = sealed.some(({ entries }) => this.#rules.mustTakeRules(0, entries)) ? 1 : 0;
    const isClosed = this.#rules.isClosed(rulesAfter(taken), name);
    const transferredState = isClosed ? null : this.#rules.transferred(sealed.map(({ state }) => state));
    const choice = { seals, transferredState, entries: Math.max(...this.#state.stores.map(({ entries }) => entries)) };
    this.#add(majority[0] ?? 0, { others: { choice } }, () => `gets epoch 1 chosen, by the seals of ${seals}`);
  }

  /** Seals a store, or moves a sealed one to epoch 1: with the transferred state, or with what a member there holds. */
  #changeEpoch(at: number): void {
    const { epoch, isSealed, state: own } = this.#store(at);
    const { choice } = this.#state.others;
    if (epoch > 0) return;
    if (!isSealed) this.#add(at, { store: { isSealed: true } }, () => 'seals its store');
    if (!isSealed || choice === null) return;
    const { transferredState: decision } = choice;
    const carried = decision === null ? own : this.#rules.onRequest(own, { type: 'decide', name, decision }).state;
    const sources = this.#state.stores.filter((store) => store.epoch === 1);
    const copies = choice.seals.includes(MEMBERS[at] as string)
      ? [choice.entries > 0 ? RETIRED : this.#afterCopying(at, 0, carried)]
      : sources.map(({ entries, state }) => this.#afterCopying(at, entries, this.#rules.adopted(own, state)));
    for (const copy of copies) {
      const store = { ...copy, epoch: 1, isSealed: false, floor: UNTOUCHED, reported: [], promise: null };
      this.#add(at, { store, fastProposer: this.#nextIncarnation(at, 1) }, () => 'enters epoch 1');
    }
  }
}

/** Adds an answer to those of a store, in an order of their own. The learner does not look at what a rejection reports. */
function including(answers: readonly Answer[], fastAccept: Vote, reply: Reply): readonly Answer[] {
  const keyOf = (answer: Answer) => `${describe(answer.fastAccept)} ${answer.reply.type}`;
  const answer = { fastAccept, reply: reply.type === 'rejected' ? { ...reply, promised: reply.ballot } : reply };
  if (answers.some((one) => keyOf(one) === keyOf(answer))) return answers;
  return [...answers, answer].sort((one, other) => (keyOf(one) < keyOf(other) ? -1 : 1));
}

function proposalOf(opId: string): Proposal {
  return { opId, value: new Uint8Array() };
}

function describe({ epoch, ballot, proposal }: Vote): string {
  return `"${proposal.opId}" at ${formatBallot(ballot)}${epoch === 0 ? '' : ` in epoch ${epoch}`}`;
}
