import {
  acceptsBelowPromise,
  emptyByOne,
  hidesAccepted,
  ownInPlaceOfFound,
  quorumOf,
  readsUnfinished,
} from '../../test/faults/simulation/controls/seeded-bugs.ts';
import { copyOf } from '../../test/faults/simulation/disk.ts';
import type { SeededBug } from '../../test/faults/simulation/world.ts';

/** One rule that is wrong on purpose, and the scenario in which clients are told what cannot be. */
export interface PlantedMistake extends SeededBug {
  readonly id: string;
  /** What a member does wrong. */
  readonly title: string;
  readonly scenario: string;
  /** How that broke a guarantee, for whoever has just seen it. */
  readonly lesson: string;
}

export const MISTAKES: readonly PlantedMistake[] = [
  {
    id: 'one-vote',
    title: 'One member is enough',
    rules: quorumOf(1),
    scenario: 'split',
    lesson: 'Two majorities always share a member, which knows of both. Two single members know nothing of each other.',
  },
  {
    id: 'broken-promise',
    title: 'An acceptor breaks its promise',
    rules: { onRequest: acceptsBelowPromise },
    scenario: 'late-proposer',
    lesson: 'n1 had promised n3 to accept nothing below its ballot. It did, and each value got a majority.',
  },
  {
    id: 'own-value',
    title: 'A proposer ignores what was accepted before',
    rules: { onReply: ownInPlaceOfFound },
    scenario: 'home-vanishes',
    lesson: 'n3 was told of Alice’s value and proposed Bob’s all the same, although hers was already decided.',
  },
  {
    id: 'silent-promise',
    title: 'A promise does not tell what was accepted',
    rules: { onRequest: hidesAccepted },
    scenario: 'home-vanishes',
    lesson: 'n2 had accepted Alice’s value and did not say so. n3 could not know that it was decided.',
  },
  {
    id: 'hasty-answer',
    title: 'An acceptor answers before it has saved',
    tampering: { resolvesEarly: true },
    scenario: 'crash-after-answer',
    lesson:
      'n2 answered “accepted”, and died before its disk had the value. The answer counted, and the value is gone.',
  },
  {
    id: 'forgotten-vote',
    title: 'A member forgets what it accepted when it starts again',
    tampering: {
      beforeStart: ({ registers }) => {
        for (const [name, { decided }] of registers) if (!decided) registers.delete(name);
      },
    },
    scenario: 'crash-after-answer',
    lesson: 'Alice has won because n2 accepted. After its start n2 helped Bob, as if it had never heard of her.',
  },
  {
    id: 'lost-disk',
    title: 'A wiped disk counts as a member',
    tampering: { forge: (genuine) => ({ ...copyOf(genuine), registers: new Map() }) },
    scenario: 'wiped-disk',
    lesson: 'n2 never knew of Alice’s value, and n3 has forgotten it. Together they were a majority for Bob.',
  },
  {
    id: 'hasty-read',
    title: 'A reader believes a single member',
    rules: { findingOf: readsUnfinished },
    scenario: 'half-written',
    lesson: 'Carol was told a value that only n2 had. It was not decided, and another one was later.',
  },
  {
    id: 'lone-empty',
    title: 'A register is empty because one member has nothing',
    rules: { findingOf: emptyByOne },
    scenario: 'late-reader',
    lesson: 'Alice had won, and Carol was told that nobody has. n3 had only missed it.',
  },
  {
    id: 'own-retry',
    title: 'A retry is taken for somebody else’s write',
    rules: { outcomeOf: (proposal, decision) => (decision.proposal === proposal ? 'won' : 'lost') },
    scenario: 'lost-reply',
    lesson: 'Alice asked twice for the same thing, and was told that she lost to herself.',
  },
];
