import { compareBallots, NO_BALLOT } from '../../../../src/protocol/ballot.ts';
import { isOfEpochs } from '../../../../src/protocol/register.ts';
import { type Control, controlMaker } from '../control.ts';
import type { ModelConfig } from './config.ts';
import { CHANGES, config, epoch } from './configs.ts';
import { type Rules, SHIPPED } from './rules.ts';

const control = controlMaker<Rules, ModelConfig>(SHIPPED);

/** Another way to take over what a member of the next epoch holds. */
function adopting(adopt: Rules['adopted']): Partial<Rules> {
  return {
    onSealedRequest: (state, request) =>
      request.type === 'adopt'
        ? { state: adopt(state, request.held), reply: null }
        : SHIPPED.onSealedRequest(state, request),
  };
}

/** It may adopt the same again, and promises at least what it has accepted. */
const withoutPromise: Rules['adopted'] = (own, held) =>
  SHIPPED.adopted({ ...own, promised: own.accepted?.ballot ?? NO_BALLOT }, held);

const SAME = config('the same three', [epoch('a b c', 1, 'b'), epoch('a b c', 1, 'c')]);
const ALL_KEPT = { ...SAME, keepsAll: true };
const DUEL = config('the same three, two writers before', [epoch('a b c', 0, 'b', 'c'), epoch('a b c')], {
  marks: true,
});
const RENEWED = config('c has a new store', [epoch('a b c', 1, 'b'), epoch(['a b c2', 'a b c'])]);
const TWICE = config('the same three, twice', [epoch('a b c'), epoch('a b c', 1, 'c'), epoch('a b c', 0)]);
const LIVES = config('the same three, a home of two lives after', [epoch('a b c', 0), epoch('a b c', 2)]);
const ALONE = config('one becomes three', [epoch('a', 2, 'a'), epoch('a b c', 1, 'b')], { marks: true });
const MOVED = config('the home moves', [epoch('a b c'), epoch('b a c')], { marks: true });
const MARKED = { ...SAME, marks: true };
const COMPETING = config('two coordinators', [epoch('a b c'), epoch(['a b c', 'b a c'])], { coordinators: ['a', 'b'] });
/** Votes on the members stay, and nothing else happens. */
const ELECTION = config('two coordinators alone', [epoch('a b c', 0), epoch(['a b c', 'b a c'], 0)], {
  coordinators: ['a', 'b'],
  keepsAll: true,
});

/** What can be got wrong about epochs. */
export const CONTROLS: readonly Control<Rules, ModelConfig>[] = [
  control('a sealed acceptor that votes', SAME, {
    onSealedRequest: (state, request) =>
      request.type === 'adopt' ? SHIPPED.onSealedRequest(state, request) : SHIPPED.onRequest(state, request),
  }),
  control('a sealed acceptor that says that it holds nothing', SAME, {
    onSealedRequest: (state, request) =>
      request.type === 'query' ? SHIPPED.onRequest(state, request) : SHIPPED.onSealedRequest(state, request),
  }),
  control('a seal answered before it is on disk', SAME, { sealsOnDisk: false }),
  control('a seal taken back', SAME, { staysSealed: false }),
  control('the seals of a minority', SAME, {
    hasEnded: (_, seals) => seals.length > 0,
    hasContinuing: () => true,
  }),
  control('an empty new store that answers for a lost one', RENEWED, { newStoresKeepSilent: false }),
  control('a carryover of the lowest ballots', SAME, {
    transferred: (held) => {
      const accepted = held.flatMap((one) => one?.accepted ?? []);
      return accepted.sort((a, b) => compareBallots(a.ballot, b.ballot))[0] ?? null;
    },
  }),
  control('a carryover without what one store alone accepted', SAME, {
    mustTransfer: (held) => held.filter((one) => one !== undefined).length > 1 && SHIPPED.mustTransfer(held),
  }),
  control('a carryover without what nobody knows to be decided', SAME, {
    mustTransfer: (held) => held.some((one) => one?.decided) && SHIPPED.mustTransfer(held),
  }),
  control('a carryover of some seals, taken for decided before the epoch is chosen', SAME, {
    takesOverOnceChosen: false,
  }),
  control('a carryover for a store that was not among the seals', SAME, { takesOverBySeal: false }),
  control('the seals of the epoch before', TWICE, { countsOwnSeals: false }),
  control('a carryover that is not saved before the store enters', SAME, { savesTransferredState: false }),
  control('a store that enters without adopting anything', SAME, { adoptsFirst: false }),
  control('a store that adopts from one that is not active', SAME, { adoptsFromActive: false }),
  control('a choice that names a seal which its carryover leaves out', SAME, { namesCountedSeals: false }),
  control('a home that opens before its store is active', MOVED, { fastProposesOnceActive: false }),
  control(
    'what a store accepted before, kept',
    SAME,
    adopting((own, held) => (held === undefined ? own : SHIPPED.adopted(own, held))),
  ),
  control(
    'what a store accepted before, taken for decided',
    SAME,
    adopting((own, held) =>
      held === undefined ? { ...own, decided: own.accepted !== null } : SHIPPED.adopted(own, held),
    ),
  ),
  control(
    'what is adopted, taken for decided',
    LIVES,
    adopting((own, held) => {
      const state = SHIPPED.adopted(own, held);
      return { ...state, decided: state.accepted !== null };
    }),
  ),
  control(
    'what was decided, dropped with what a store accepted before',
    SAME,
    adopting((own, held) => ({ ...SHIPPED.adopted(own, held), accepted: null, decided: false })),
  ),
  control('a store that enters an epoch twice', TWICE, {
    mayEnter: (own, chosen) => SHIPPED.mayEnter({ ...own, epoch: own.epoch - 1 }, chosen),
  }),
  control('messages of another epoch', ALL_KEPT, { isOfEpoch: () => true }),
  control('a coordinator that passes over what another one proposed', COMPETING, {
    onReply: (round, from, reply, members) => {
      const hides = reply.type === 'promised' && isOfEpochs(reply.name);
      return SHIPPED.onReply(round, from, hides ? { ...reply, accepted: null } : reply, members);
    },
  }),
  control('members of an epoch that one acceptor alone accepted', ELECTION, {
    findingOf: (inquiry, members) => SHIPPED.findingOf(inquiry, isOfEpochs(inquiry.name) ? 1 : members),
  }),
  control('a store that adopts, and drops its votes on the members', ELECTION, { keepsElection: false }),
];

/** What can be got wrong so that nobody votes any more. */
export const STOPPING: readonly Control<Rules, ModelConfig>[] = [
  ...CHANGES.slice(1, 3).map((where) =>
    control(`${where.title}, without a look at who can enter`, where, { hasContinuing: () => true }),
  ),
  ...CHANGES.slice(1, 2).map((where) =>
    control(`${where.title}, which leaves as soon as one member votes without it`, where, { isOver: () => true }),
  ),
];

/** Changes that do no harm, each for the reason that is given. */
export const HARMLESS: readonly (Control<Rules, ModelConfig> & { readonly why: string })[] = [
  {
    ...control('the incarnation is not raised as a store enters', MARKED, { raisesIncarnation: false }),
    why: 'messages of another epoch do not count',
  },
  {
    ...control('an old promise dropped as a store adopts', MARKED, adopting(withoutPromise)),
    why: 'it is sealed, so the members of the old epoch do not ask it again',
  },
  {
    ...control('a store that adopts before it is sealed, and drops its promises', DUEL, {
      sealsToAdopt: false,
      ...adopting(withoutPromise),
    }),
    why: 'in the same moment it takes over what may have been decided',
  },
  {
    ...control('a carryover of the highest ballots, whatever is known to be decided', MARKED, {
      transferred: (held) => SHIPPED.transferred(held.map((one) => one && { ...one, decided: false })),
    }),
    why: 'what was decided is what was accepted at the highest ballot',
  },
  {
    ...control('a lone member that leaves no carryover', ALONE, {
      mustTransfer: (held) => held.length > 1 && SHIPPED.mustTransfer(held),
    }),
    why: 'all others adopt what it has accepted, and that was chosen',
  },
];
