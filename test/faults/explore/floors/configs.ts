import type { Request } from '../../../../src/protocol/messages.ts';
import { FastAcceptAsVote, VoteOfAnyBallot, WholeVote } from '../../../protocol/wrong-learners.ts';
import { type Control, controlMaker } from '../control.ts';
import { type ModelConfig, type Rules, SHIPPED } from './config.ts';

const HOME = { writes: 1 };
const ACTING_LEADER = { floors: 1, writes: 1 };
/** Ballots of round 1, below and above every floor of that round. */
const BELOW = { round: 1, member: 'A', incarnation: 1 };
const ABOVE = { round: 1, member: 'z', incarnation: 1 };

const ONE_FLOOR: ModelConfig = { title: 'the home, and a floor', budgets: { a: { writes: 2 }, b: ACTING_LEADER } };
const RIVAL_BELOW: ModelConfig = {
  title: 'the home, a floor, a round below it',
  budgets: { a: HOME, b: ACTING_LEADER },
  rival: BELOW,
};
const RESTART: ModelConfig = {
  title: 'the home, a floor, a restart at any step, another floor',
  budgets: { a: HOME, b: { floors: 2, writes: 2, restarts: 1 } },
};
const ACCEPTOR_RESTART: ModelConfig = {
  title: 'the home, a floor, a restart of the third member',
  budgets: { a: HOME, b: ACTING_LEADER, c: { restarts: 1 } },
};
const READER: ModelConfig = {
  title: 'the home, a floor, a reader',
  budgets: { a: HOME, b: ACTING_LEADER },
  hasReader: true,
};
const EPOCH: ModelConfig = {
  title: 'a floor across an epoch',
  budgets: { b: ACTING_LEADER, c: HOME },
  hasSecondEpoch: true,
};

const RETIRED_FLOOR: ModelConfig = {
  title: 'the home, a floor, retirement',
  budgets: { a: HOME, b: ACTING_LEADER },
  retires: true,
};
const RETIRED_EPOCH: ModelConfig = {
  title: 'the homes of two epochs, retirement',
  budgets: { a: HOME, c: HOME },
  hasSecondEpoch: true,
  retires: true,
};
const RETIRED_RIVAL: ModelConfig = { ...RETIRED_EPOCH, budgets: { a: HOME }, rival: ABOVE };
const RETIRED_READ: ModelConfig = {
  title: 'the home, a reader, retirement',
  budgets: { a: HOME },
  hasReader: true,
  retires: true,
};

/** The round of a member whose fast proposer does not answer. */
const FALLBACK = { round: 2, member: 'c', incarnation: 1 };
const PASSED_HOME: ModelConfig = {
  title: 'a write passed to the home, and proposed again',
  budgets: { a: HOME },
  forwarder: 'c',
  rival: FALLBACK,
};
const PASSED_FLOOR: ModelConfig = {
  ...PASSED_HOME,
  title: 'a write passed to a floor, and proposed again',
  budgets: { b: ACTING_LEADER },
};
const PASSED_RESTART: ModelConfig = {
  title: 'a write passed to a home that restarts',
  budgets: { a: { writes: 2, restarts: 1 } },
  forwarder: 'c',
};
const PASSED_QUICKLY: ModelConfig = {
  title: 'a write passed to the home, without a clock',
  budgets: { a: HOME },
  forwarder: 'c',
  hasNoClock: true,
};
const PASSED_TO_BOTH: ModelConfig = {
  title: 'a write passed to the home and to a floor',
  budgets: { a: HOME, b: ACTING_LEADER },
  forwarder: 'c',
};

/** The model configurations that the tests search whole. */
export const SMALL_CONFIGS: readonly ModelConfig[] = [
  ONE_FLOOR,
  RIVAL_BELOW,
  { ...RIVAL_BELOW, title: 'the home, a floor, a round above it', rival: ABOVE },
  { title: 'two floors', budgets: { b: ACTING_LEADER, c: ACTING_LEADER } },
  ACCEPTOR_RESTART,
  READER,
  EPOCH,
  RETIRED_FLOOR,
  RETIRED_EPOCH,
  RETIRED_READ,
  PASSED_HOME,
  PASSED_FLOOR,
  PASSED_RESTART,
];

/** The model configurations that `npm run explore` searches whole. */
export const WHOLE_CONFIGS: readonly ModelConfig[] = [
  ...SMALL_CONFIGS,
  RESTART,
  { title: 'the home, and two floors', budgets: { a: HOME, b: ACTING_LEADER, c: ACTING_LEADER } },
  {
    title: 'an acting leader, and a home that raises the floor after it',
    budgets: { a: { floors: 1, writes: 2 }, b: ACTING_LEADER },
  },
  { ...RIVAL_BELOW, title: 'the home, a floor, a round below it, a reader', hasReader: true },
  {
    ...EPOCH,
    title: 'the homes of two epochs, and a floor in either',
    budgets: { a: HOME, b: ACTING_LEADER, c: HOME },
  },
  { ...RETIRED_EPOCH, title: 'the homes of two epochs, a round, retirement', rival: ABOVE },
  { ...EPOCH, title: 'a floor across an epoch, retirement', retires: true },
  PASSED_QUICKLY,
  { ...PASSED_QUICKLY, title: 'a write passed to a floor, without a clock', budgets: { b: ACTING_LEADER } },
  PASSED_TO_BOTH,
  { ...PASSED_HOME, title: 'a write passed to the home, and proposed again, a reader', hasReader: true },
  { ...PASSED_HOME, title: 'a write passed to the home, and proposed again, retirement', retires: true },
  {
    title: 'a write passed to the homes of two epochs',
    budgets: { a: HOME, c: HOME },
    hasSecondEpoch: true,
    forwarder: 'b',
  },
];

const control = controlMaker<Rules, ModelConfig>(SHIPPED);

const VOTES_ON: Partial<Rules> = { onRetiredRequest: (state, request) => SHIPPED.onRequest(state, request as Request) };

/** Seeded bugs, each of which must break a promise. */
export const CONTROLS: readonly Control<Rules, ModelConfig>[] = [
  control('an acceptor that ignores its floor', ONE_FLOOR, { rejectionByFloor: () => undefined }),
  control('a journal that is read before its promise', ONE_FLOOR, { readsAfterPromise: false }),
  control('one journal that is read', ONE_FLOOR, { journalsForFastPath: () => 1 }),
  control('an opening of what a read found empty', RIVAL_BELOW, { distrustsEmptyReads: false }),
  control('a vote in a journal that gets no state', ONE_FLOOR, { onReserve: (state) => ({ state, reply: null }) }),
  control('an opening below the own floor', ONE_FLOOR, { isOutbid: () => false }),
  control('a read that believes one member', READER, {
    findingOf: (inquiry) => SHIPPED.findingOf(inquiry, 1),
  }),
  control('a floor that is not saved', ACCEPTOR_RESTART, { savesFloor: false }),
  control('a floor that is opened at after a restart', RESTART, { startsAgain: false }),
  control('a floor that is opened at in the next epoch', EPOCH, { startsAgain: false }),
  control('an acceptor that votes after it has retired', RETIRED_FLOOR, VOTES_ON),
  control('an acceptor that answers a read after it has retired', RETIRED_READ, VOTES_ON),
  control('a retirement in a journal that a floor overlooks', RETIRED_FLOOR, { mustTakeRules: () => false }),
  control('a retirement in a journal that a carryover overlooks', RETIRED_RIVAL, { mustTakeRules: () => false }),
  control('an opening of a retired name', RETIRED_FLOOR, { isClosed: () => false }),
  control('a carryover of a retired name', RETIRED_RIVAL, { isClosed: () => false }),
  control("an opening that counts as the home's vote", PASSED_HOME, { newLearner: () => new FastAcceptAsVote() }),
  control("an opening at a floor that counts as its sender's vote", PASSED_FLOOR, {
    newLearner: () => new FastAcceptAsVote(),
  }),
  control('a vote of the home that counts for a write it rejected', PASSED_HOME, { newLearner: () => new WholeVote() }),
  control('a vote at a floor that counts for a write it rejected', PASSED_FLOOR, { newLearner: () => new WholeVote() }),
  control('a vote that counts for an opening at another ballot', PASSED_RESTART, {
    newLearner: () => new VoteOfAnyBallot(),
  }),
  control('a member that passed a write, and lingers', PASSED_QUICKLY, { awaitedFor: (lastQuorum) => lastQuorum }),
  control('an opener that keeps its vote to itself', PASSED_QUICKLY, { sharesVote: () => false }),
  control('a passed write that is refused when its time is up', PASSED_HOME, { passingIsProposing: false }),
  control("the opener's refusal of a write that was also proposed", PASSED_HOME, { hidesRefusals: false }),
];
