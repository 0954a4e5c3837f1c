import { alice, bob, type Scenario, SEAT } from '../scenario.ts';
import { onChosen, onLearned, onReturned, onSent } from '../steps.ts';

/** How one value is chosen, and why no other can be. */
export const CHOOSING: readonly Scenario[] = [
  {
    id: 'write',
    title: 'A write',
    sentences: [
      { text: 'Three machines have to agree who gets seat 14C. Alice asks n1, which takes all writes.' },
      { text: 'n1 asks everyone to accept her value. Each saves it first, and answers then.', once: onSent('open') },
      {
        text: 'Two of three have accepted it, so it is decided: whoever asks any two from now on meets one of them.',
        once: onChosen(SEAT),
      },
    ],
    steps: [{ atMs: 50, ...alice }],
    durationMs: 500,
  },
  {
    id: 'home-vanishes',
    title: 'The home vanishes after its answer',
    sentences: [
      { text: 'Alice has won, but n1 is cut off before it can tell the others that her value is decided.' },
      {
        text: 'Bob asks n3, which knows of no decision, and so sends prepare, to get promises.',
        once: onSent('prepare'),
      },
      {
        text: 'Every majority has a member with Alice’s value. Its promise reports it, so n3 must propose that one.',
        once: onSent('accept'),
      },
    ],
    steps: [
      { atMs: 50, ...alice },
      { atMs: 0, type: 'cut', member: 'n1', once: onLearned('n1') },
      { atMs: 0, ...bob, member: 'n3', once: onReturned('won') },
    ],
    durationMs: 800,
  },
  {
    id: 'late-proposer',
    title: 'A proposer comes too late',
    sentences: [
      { text: 'Alice asks n2. It is promised its ballot by a majority, and then stands still.' },
      {
        text: 'Bob asks n3, and n1 promises it a higher ballot: from now on n1 rejects every lower one.',
        once: onSent('promised', 'n1', 2),
      },
      {
        text: 'n2 wakes up, and asks n1 to accept Alice’s value. n1 has to reject it, or both would win.',
        once: onSent('accept', 'n2'),
      },
    ],
    steps: [
      { atMs: 50, ...alice, member: 'n2' },
      { atMs: 0, type: 'pause', member: 'n2', once: onSent('promised') },
      { atMs: 20, ...bob, member: 'n3', once: onSent('promised') },
      { atMs: 0, type: 'resume', member: 'n2', once: onSent('accept', 'n3') },
    ],
    durationMs: 400,
  },
  {
    id: 'duel',
    title: 'Two writers duel',
    sentences: [
      { text: 'Alice and Bob want the same seat, and ask two members, which both propose.' },
      {
        text: 'Each sends prepare first. Whoever has promised the higher ballot rejects the lower one: 1/n3 beats 1/n2.',
        once: onSent('prepare', 'n3'),
      },
      {
        text: 'One value has a majority. The other proposer hears of it from a member, and gives up its own.',
        once: onChosen(SEAT),
      },
    ],
    steps: [
      { atMs: 50, ...alice, member: 'n2' },
      { atMs: 60, ...bob, member: 'n3' },
    ],
    durationMs: 400,
  },
];
