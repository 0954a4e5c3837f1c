import { NO_EPOCH } from '../../../../src/protocol/epochs.ts';
import { type Control, controlMaker } from '../control.ts';
import { type ModelConfig, type Rules, SHIPPED } from './config.ts';

/** `l` can adopt the lone vote of `d`, which the next epoch drops. */
const LEARNER: ModelConfig = {
  title: 'a learner misses an epoch',
  epochs: ['abcd', 'abcdl', 'abcdl'],
  acceptors: ['', 'd', ''],
  interrupted: 'l',
  steady: 'abc',
  follows: [],
};

const LEARNER_AGAIN: ModelConfig = {
  title: 'a learner is removed, and added again',
  epochs: ['a', 'adl', 'abd', 'abl'],
  acceptors: ['', '', 'd', ''],
  interrupted: 'l',
  steady: 'a',
  follows: ['ld'],
};

const VOTER: ModelConfig = {
  title: 'a voter misses two changes',
  epochs: ['abc', 'abc', 'abc'],
  acceptors: ['c', 'ab', ''],
  interrupted: 'c',
  steady: 'a',
  follows: [],
};

const VOTER_AGAIN: ModelConfig = {
  title: 'a voter is removed, and added again',
  epochs: ['abc', 'ab', 'abc'],
  acceptors: ['c', 'ab', 'a'],
  interrupted: 'c',
  follows: ['ac'],
  marking: 'a',
};

const POSITIONS: ModelConfig = {
  title: 'voters follow each other, and lose marks',
  epochs: ['abc', 'abc'],
  acceptors: ['ac', ''],
  interrupted: 'b',
  follows: ['ab', 'ba', 'bc'],
  marking: 'ac',
};

/** `c` stays in epoch 1, so `l` can turn from a donor of epoch 3 to one that lacks the chosen value. */
const EARLIER_DONOR: ModelConfig = {
  title: 'a learner turns to a donor of an earlier epoch',
  epochs: ['a', 'acl', 'a', 'al'],
  acceptors: ['', '', 'a', ''],
  interrupted: 'l',
  follows: ['la'],
  marking: 'a',
};

const OLD_COPIES: ModelConfig = {
  title: 'old copies of stores answer pulls',
  epochs: ['abc', 'abc'],
  acceptors: ['ac', ''],
  interrupted: 'b',
  follows: [],
  hasOldCopies: true,
};

/** The model configurations of the tests. */
export const SMALL_CONFIGS: readonly ModelConfig[] = [
  LEARNER,
  LEARNER_AGAIN,
  VOTER,
  VOTER_AGAIN,
  POSITIONS,
  EARLIER_DONOR,
  OLD_COPIES,
];

export const WHOLE_CONFIGS: readonly ModelConfig[] = [
  ...SMALL_CONFIGS,
  {
    title: 'one of five members is removed and added again',
    epochs: ['abcd', 'abcdl', 'abcd', 'abcdl'],
    acceptors: ['', 'd', '', ''],
    interrupted: 'l',
    steady: 'abc',
    follows: [],
  },
  {
    title: 'two stores copy at once, and lose marks',
    epochs: ['abc', 'abc', 'abc'],
    acceptors: ['ac', '', ''],
    interrupted: 'bc',
    steady: 'a',
    follows: [],
    marking: 'a',
  },
  {
    title: 'a learner follows, and takes the place of a voter',
    epochs: ['abc', 'abl', 'abl'],
    acceptors: ['ac', 'b', ''],
    interrupted: 'l',
    steady: 'a',
    follows: ['lc', 'ba'],
    marking: 'a',
  },
];

const control = controlMaker<Rules, ModelConfig>(SHIPPED);

const withLearners: Rules['heldJournals'] = ({ journals }, self) => journals.filter(({ member }) => member !== self);

export const CONTROLS: readonly Control<Rules, ModelConfig>[] = [
  control('a learner that looks for no votes from before its start', LEARNER, {
    looksForVotes: ({ epoch }) => epoch !== NO_EPOCH,
  }),
  control('a voter that looks for no votes', VOTER_AGAIN, { looksForVotes: () => false }),
  control('the journal of a learner, taken for followed', LEARNER_AGAIN, { heldJournals: withLearners }),
  control(
    'journals taken for followed beyond their seals',
    { ...POSITIONS, acceptors: ['', 'a'] },
    {
      heldJournals: (choice, self) =>
        SHIPPED.heldJournals(choice, self).map((one) => ({ ...one, commit: one.commit + 1 })),
    },
  ),
  control('journals taken for followed before the store has entered', EARLIER_DONOR, { entersBeforeSkipping: false }),
  control('a position that passes an undecided vote in silence', POSITIONS, { savesUndecided: false }),
  control('seals, floors and lists that are not told of that vote', POSITIONS, { reportsUndecided: false }),
  control('a page of an old copy, taken for the store', OLD_COPIES, { isRecent: () => true }),
  control('a vote that is kept where the donor has none', VOTER, {
    onSealedRequest: (state, request) =>
      request.type === 'adopt' && request.held === undefined
        ? { state, reply: null }
        : SHIPPED.onSealedRequest(state, request),
  }),
];
