import type { Reasons } from './judge.ts';

/* Why the mutants that no test notices are harmless. Each change is quoted as `npm run mutate` prints it. */

const NARROWS = 'The check only narrows a type: the one beside it has the same result.';
const EXHAUSTIVE = 'The compiler has shown that no other case exists.';
const SHORTCUT = 'It is a shortcut: the code after it gives the same result.';
const UNMATCHED = 'The added element matches no name and no member.';

export const HARMLESS: Reasons = {
  'protocol/acceptor.ts': {
    onRequest: [[EXHAUSTIVE, 'default: return unreachable(request); ⟶ default:']],
    onAccept: [
      [
        'Equal ballots were handled before.',
        'compareBallots(state.accepted.ballot, ballot) >= 0 ⟶ compareBallots(state.accepted.ballot, ballot) > 0',
      ],
    ],
  },
  'protocol/ballot.ts': {
    compareBallots: [['The members differ here.', 'a.member < b.member ⟶ a.member <= b.member']],
    higherBallot: [['Of two equal ballots either will do.', 'compareBallots(a, b) < 0 ⟶ compareBallots(a, b) <= 0']],
    parseBallot: [
      ['The first element is not read.', '[] ⟶ ["Stryker was here"]'],
      [
        'A match has all three groups, so one check is as good as three.',
        'round === undefined || member === undefined || incarnation === undefined ⟶ (round === undefined || member === undefined) && incarnation === undefined',
        'round === undefined || member === undefined ⟶ false',
        'round === undefined || member === undefined ⟶ round === undefined && member === undefined',
        'round === undefined ⟶ false',
        'member === undefined ⟶ false',
        'incarnation === undefined ⟶ false',
      ],
    ],
  },
  'protocol/learner.ts': {
    'OpeningLearner.onSaved': [[NARROWS, 'series === undefined ⟶ false']],
    'OpeningLearner.onChosen': [[NARROWS, 'series === undefined ⟶ false']],
    'OpeningLearner.onOwnChosen': [[NARROWS, 'series === undefined ⟶ false']],
  },
  'protocol/proposer.ts': {
    higherAccepted: [['At one ballot the two proposals are the same, as the line before asserts.', 'order < 0 ⟶ order <= 0']],
  },
  'protocol/register.ts': {
    sameProposal: [[SHORTCUT, 'a === b ⟶ false']],
    sameBytes: [['Past their common end, both arrays give undefined.', 'at < a.length ⟶ at <= a.length']],
  },
  'protocol/retirement.ts': {
    'Retirements.covers': [[SHORTCUT, 'this.#size === 0 ⟶ false']],
    isBefore: [['Nothing is less than undefined.', 'time !== undefined ⟶ true']],
  },
  'protocol/round-zero.ts': {
    onOpened: [[UNMATCHED, '[] ⟶ ["Stryker was here"]']],
  },
};
