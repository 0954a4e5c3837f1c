import { alice, bob, carol, type Scenario } from '../scenario.ts';
import { onReturned, onSent, onState } from '../steps.ts';

/** Who may vote, and how that changes. */
export const VOTING: readonly Scenario[] = [
  {
    id: 'wiped-disk',
    title: 'A wiped disk is refused',
    sentences: [
      { text: 'n2 is down, and Alice wins because n1 and n3 accept. Then n2 is back, and n1 dies.' },
      {
        text: 'n3 starts with an empty disk. n2 refuses it: it has forgotten what it accepted.',
        once: onSent('refusal'),
      },
      {
        text: 'Together they would have given Bob the same seat. He has to wait for n1, which remembers.',
        once: onReturned('unknown'),
      },
    ],
    steps: [
      { atMs: 20, type: 'kill', member: 'n2' },
      { atMs: 50, ...alice },
      { atMs: 10, type: 'restart', member: 'n2', once: onReturned('won') },
      { atMs: 10, type: 'kill', member: 'n1', once: onState('n2', 'serving') },
      { atMs: 20, type: 'wipe', member: 'n3', once: onState('n2', 'serving') },
      { atMs: 900, ...bob, member: 'n2', once: onState('n2', 'serving') },
      { atMs: 100, type: 'restart', member: 'n1', once: onReturned('unknown') },
    ],
    durationMs: 4_000,
  },
  {
    id: 'members-change',
    title: 'The members change',
    sentences: [
      { text: 'n3 is gone for good, and a new machine, n4, is to take its place.' },
      {
        text: 'The old members seal their epoch, so that they accept nothing more in it, and decide who the new members are.',
        once: onSent('seal'),
      },
      {
        text: 'n4 knows all that was decided, and is a member: now n1 may die as well.',
        once: ({ type }) => type === 'members',
      },
    ],
    steps: [
      { atMs: 50, ...alice },
      { atMs: 400, type: 'replace', member: 'n3' },
      { atMs: 200, type: 'kill', member: 'n1', once: onState('n4', 'serving') },
      { atMs: 300, ...carol, member: 'n4', once: onState('n4', 'serving') },
    ],
    durationMs: 2_800,
  },
];
