import { NO_BALLOT } from '../../../src/protocol/ballot.ts';
import { UNTOUCHED } from '../../../src/protocol/register.ts';
import { heldByMajority, wonByAnyMajority } from './any-majority.ts';
import { config, home, reader, writer } from './configs.ts';
import { type Control, control } from './control.ts';
import { isFastPath } from './fast-accept.ts';
import { SHIPPED } from './rules.ts';

const ALONE = config('a home of two incarnations', [home('n1', 'alice', 2)]);
const FIRST_LIFE = config('a home, a writer', [home('n1', 'alice', 1), writer('n2', 'bob')]);
const SECOND_LIFE = config('a home of two incarnations, a writer', [home('n1', 'alice', 2), writer('n2', 'bob')]);
const READER = config('a home of two incarnations, a reader', [home('n1', 'alice', 2), reader('n3')]);
const TWO_HOMES = config('two homes', [home('n1', 'alice', 1), home('n2', 'bob', 1)]);
const LOST_DISK = config('a home of two incarnations, one disk lost', [home('n1', 'alice', 2)], { diskLosses: 1 });

/** Where it is in question what is chosen, what counts is what people are told. */
const AS_TOLD = { chosen: 'as told' } as const;

/** What can be got wrong about round 0, each as a small change to the shipped rules. */
export const HOME_CONTROLS: readonly Control[] = [
  control('a quorum of round 0 without the home', { ...ALONE, ...AS_TOLD }, { outcomesOf: wonByAnyMajority }),
  control(
    'a reader that takes any majority for a quorum of round 0',
    { ...READER, ...AS_TOLD },
    {
      findingOf: (inquiry, members) => {
        const held = heldByMajority(inquiry, members);
        return held === undefined ? SHIPPED.findingOf(inquiry, members) : { type: 'decided', decision: held };
      },
    },
  ),
  control('an opening without a look at the own store', ALONE, {
    mayFastPropose: (_, isFastProposed) => !isFastProposed,
  }),
  control('the own vote counted before it is saved', ALONE, { maySend: () => true }),
  control('a store that forgets its vote of round 0', ALONE, {
    restarted: (saved) => (saved.accepted?.ballot.round === 0 ? UNTOUCHED : saved),
  }),
  control('a name opened twice in one incarnation', FIRST_LIFE, { mayFastPropose: (state) => state === undefined }),
  control('an opening at an incarnation used again', SECOND_LIFE, { nextIncarnation: (incarnation) => incarnation }),
  control('two members that both take themselves for the home', TWO_HOMES, { isFromHome: () => true }),
  control("the home's store takes an opening of an earlier life", ALONE, { takesEarlierFastAccepts: true }),
  control(
    'an answer to an opening of an earlier life counted',
    { ...SECOND_LIFE, ...AS_TOLD },
    {
      hearsEarlierFastAccepts: true,
    },
  ),
  control(
    'a refused opening counted as accepted',
    { ...FIRST_LIFE, ...AS_TOLD },
    {
      fastAcceptedOf: ({ number }) => ({ number, refusals: [] }),
    },
  ),
  control(
    'an answer to an opening counted twice',
    { ...FIRST_LIFE, ...AS_TOLD },
    {
      onFastAccepted: (vote, from, fastAccepted) =>
        SHIPPED.onFastAccepted(vote, vote.answered.includes(from) ? `${from} again` : from, fastAccepted),
    },
  ),
  control('an opening accepted below a promise', FIRST_LIFE, {
    onRequest: (state, request) => {
      if (!isFastPath(request) || state.decided) return SHIPPED.onRequest(state, request);
      const verdict = SHIPPED.onRequest({ ...state, promised: NO_BALLOT, accepted: null }, request);
      return { ...verdict, state: { ...verdict.state, promised: state.promised } };
    },
  }),
  control('a promise that hides what was accepted in round 0', FIRST_LIFE, {
    onRequest: (state, request) => {
      const verdict = SHIPPED.onRequest(state, request);
      const hides = verdict.reply?.type === 'promised' && verdict.reply.accepted?.ballot.round === 0;
      return hides ? { ...verdict, reply: { ...verdict.reply, accepted: null } } : verdict;
    },
  }),
  control('a home on a new disk let back in', LOST_DISK, {
    admit: (own, _record, heartbeat) => SHIPPED.admit(own, undefined, heartbeat),
  }),
];
