import type { Request } from '../../../src/protocol/messages.ts';
import { type Control, controlMaker } from '../control.ts';
import { type Rules, SHIPPED, type WorldSpec } from './world.ts';

const HOME = { writes: 1 };
const STAND_IN = { floors: 1, writes: 1 };
/** Ballots of round 1, below and above every floor of that round. */
const BELOW = { round: 1, member: 'A', incarnation: 1 };
const ABOVE = { round: 1, member: 'z', incarnation: 1 };

const ONE_FLOOR: WorldSpec = { title: 'the home, and a floor', budgets: { a: { writes: 2 }, b: STAND_IN } };
const RIVAL_BELOW: WorldSpec = {
  title: 'the home, a floor, a round below it',
  budgets: { a: HOME, b: STAND_IN },
  rival: BELOW,
};
const RESTART: WorldSpec = {
  title: 'the home, a floor, a restart at any step, another floor',
  budgets: { a: HOME, b: { floors: 2, writes: 2, restarts: 1 } },
};
const ACCEPTOR_RESTART: WorldSpec = {
  title: 'the home, a floor, a restart of the third member',
  budgets: { a: HOME, b: STAND_IN, c: { restarts: 1 } },
};
const READER: WorldSpec = { title: 'the home, a floor, a reader', budgets: { a: HOME, b: STAND_IN }, hasReader: true };
const EPOCH: WorldSpec = { title: 'a floor across an epoch', budgets: { b: STAND_IN, c: HOME }, hasSecondEpoch: true };

const RETIRED_FLOOR: WorldSpec = {
  title: 'the home, a floor, retirement',
  budgets: { a: HOME, b: STAND_IN },
  retires: true,
};
const RETIRED_EPOCH: WorldSpec = {
  title: 'the homes of two epochs, retirement',
  budgets: { a: HOME, c: HOME },
  hasSecondEpoch: true,
  retires: true,
};
const RETIRED_RIVAL: WorldSpec = { ...RETIRED_EPOCH, budgets: { a: HOME }, rival: ABOVE };
const RETIRED_READ: WorldSpec = {
  title: 'the home, a reader, retirement',
  budgets: { a: HOME },
  hasReader: true,
  retires: true,
};

/** The worlds that the tests search whole. */
export const SMALL_WORLDS: readonly WorldSpec[] = [
  ONE_FLOOR,
  RIVAL_BELOW,
  { ...RIVAL_BELOW, title: 'the home, a floor, a round above it', rival: ABOVE },
  { title: 'two floors', budgets: { b: STAND_IN, c: STAND_IN } },
  ACCEPTOR_RESTART,
  READER,
  EPOCH,
  RETIRED_FLOOR,
  RETIRED_EPOCH,
  RETIRED_READ,
];

/** The worlds that `npm run explore` searches whole. */
export const WHOLE_WORLDS: readonly WorldSpec[] = [
  ...SMALL_WORLDS,
  RESTART,
  { title: 'the home, and two floors', budgets: { a: HOME, b: STAND_IN, c: STAND_IN } },
  {
    title: 'a stand-in, and a home that raises the floor after it',
    budgets: { a: { floors: 1, writes: 2 }, b: STAND_IN },
  },
  { ...RIVAL_BELOW, title: 'the home, a floor, a round below it, a reader', hasReader: true },
  { ...EPOCH, title: 'the homes of two epochs, and a floor in either', budgets: { a: HOME, b: STAND_IN, c: HOME } },
  { ...RETIRED_EPOCH, title: 'the homes of two epochs, a round, retirement', rival: ABOVE },
  { ...EPOCH, title: 'a floor across an epoch, retirement', retires: true },
];

const control = controlMaker<Rules, WorldSpec>(SHIPPED);

const VOTES_ON: Partial<Rules> = { onRetiredRequest: (state, request) => SHIPPED.onRequest(state, request as Request) };

/** Planted mistakes, each of which must break a promise. */
export const CONTROLS: readonly Control<Rules, WorldSpec>[] = [
  control('an acceptor that ignores its floor', ONE_FLOOR, { rejectionByFloor: () => undefined }),
  control('a journal that is read before its promise', ONE_FLOOR, { readsAfterPromise: false }),
  control('one journal that is read', ONE_FLOOR, { journalsToOpen: () => 1 }),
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
];
