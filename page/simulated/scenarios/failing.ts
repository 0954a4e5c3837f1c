import { alice, bob, carol, onFastAccept, type Scenario, SEAT } from '../scenario.ts';
import { onChosen, onReturned, onSent, onState } from '../steps.ts';

/** What may happen to members and messages in the middle of it. */
export const FAILING: readonly Scenario[] = [
  {
    id: 'home-dies',
    title: 'The home dies before its save',
    sentences: [
      { text: 'n1 asks the others to accept Alice’s value, and dies before its own disk has it.' },
      { text: 'Alice hears nothing and asks again; now n2 takes the writes.', once: onReturned('unknown') },
      {
        text: 'n2 sends prepare, is told of the value, and gets that one decided.',
        once: onSent('accept'),
      },
    ],
    steps: [
      { atMs: 50, ...alice },
      { atMs: 0, type: 'kill', member: 'n1', once: onFastAccept() },
      { atMs: 300, type: 'restart', member: 'n1', once: onChosen(SEAT) },
    ],
    durationMs: 1_800,
  },
  {
    id: 'reader-finishes',
    title: 'A reader finishes another’s write',
    sentences: [
      { text: 'n1 dies in the middle of Alice’s write: some have accepted it, and nobody knows whether it counts.' },
      { text: 'Carol reads: the answers leave it open, so n2 proposes what it found.', once: onSent('query') },
      {
        text: 'Only once a majority has it Carol is told: every later reader will be told the same.',
        once: onChosen(SEAT),
      },
    ],
    steps: [
      { atMs: 50, ...alice, isOnce: true },
      { atMs: 0, type: 'kill', member: 'n1', once: onSent('open') },
      { atMs: 300, ...carol, member: 'n2', once: onSent('open') },
    ],
    durationMs: 1_000,
  },
  {
    id: 'majority-lost',
    title: 'A majority goes, and comes back',
    sentences: [
      { text: 'n2 and n3 are down: n1 alone is no majority, so nothing can be decided.' },
      { text: 'Alice is told “unknown”, never “failed”: her write may still succeed.', once: onReturned('unknown') },
      { text: 'n2 is back: two of three are a majority, and Alice wins.', once: onState('n2', 'serving') },
    ],
    steps: [
      { atMs: 50, type: 'kill', member: 'n2' },
      { atMs: 50, type: 'kill', member: 'n3' },
      { atMs: 150, ...alice },
      { atMs: 900, type: 'restart', member: 'n2' },
    ],
    durationMs: 2_400,
  },
  {
    id: 'lost-reply',
    title: 'A reply is dropped, and the retry wins',
    sentences: [
      { text: 'Alice’s value is decided, but the answer to her is dropped on its way.' },
      { text: 'She cannot know, so she asks again under the same operation id.', once: onReturned('unknown') },
      { text: 'n1 knows her operation: she is told “won”, and Bob “lost”.', once: onReturned('won') },
    ],
    steps: [
      { atMs: 50, ...alice, losesAnswer: true },
      { atMs: 400, ...bob },
    ],
    durationMs: 1_000,
  },
  {
    id: 'split',
    title: 'The network is cut in two',
    sentences: [
      { text: 'n1 hears nobody and nobody hears n1, but clients still reach both sides.' },
      { text: 'Bob asks n2, on the side with two of three members, and wins.', once: onChosen(SEAT) },
      {
        text: 'Alice asked n1, which got no majority: when the network is whole again, she hears that she lost.',
        once: onReturned('won'),
      },
    ],
    steps: [
      { atMs: 20, type: 'cut', member: 'n1' },
      { atMs: 50, ...alice, member: 'n1' },
      { atMs: 60, ...bob, member: 'n2' },
      { atMs: 300, type: 'heal', once: onReturned('won') },
    ],
    durationMs: 1_500,
  },
  {
    id: 'crash-after-answer',
    title: 'A member crashes after its answer',
    sentences: [
      { text: 'n3 is cut off, so Alice needs n2, which crashes right after it has answered.' },
      { text: 'n2 had saved what it accepted: Alice has won, and n1 may vanish now.', once: onReturned('won') },
      { text: 'n2 is back and remembers; Bob is told that he lost.', once: onReturned('lost') },
    ],
    steps: [
      { atMs: 20, type: 'cut', member: 'n3' },
      { atMs: 50, ...alice },
      { atMs: 0, type: 'kill', member: 'n2', once: onSent('opened', 'n2') },
      { atMs: 0, type: 'kill', member: 'n1', once: onReturned('won') },
      { atMs: 50, type: 'heal', once: onReturned('won') },
      { atMs: 100, type: 'restart', member: 'n2', once: onReturned('won') },
      { atMs: 700, ...bob, member: 'n3', once: onReturned('won') },
    ],
    durationMs: 2_000,
  },
  {
    id: 'late-reader',
    title: 'A member that missed the write is asked',
    sentences: [
      { text: 'n3 is cut off while Alice wins, so it knows nothing of her value.' },
      { text: 'The network is whole again, and Carol asks n3 of all members.', once: ({ type }) => type === 'healed' },
      { text: 'n3 asks the others before it answers, and returns the value.', once: onSent('query', 'n3') },
    ],
    steps: [
      { atMs: 20, type: 'cut', member: 'n3' },
      { atMs: 50, ...alice },
      { atMs: 50, type: 'heal', once: onReturned('won') },
      { atMs: 60, ...carol, member: 'n3', once: onReturned('won') },
    ],
    durationMs: 600,
  },
  {
    id: 'half-written',
    title: 'Only one member has the value',
    sentences: [
      { text: 'n1 dies in the middle of Alice’s write, and n3 is cut off: n2 alone has accepted her value.' },
      { text: 'Carol reads at n2, and is told nothing: one member is no majority.', once: onSent('query', 'n2') },
      {
        text: 'n2 dies, the others are back, and Bob wins: nobody was told anything else.',
        once: onReturned('won'),
      },
    ],
    steps: [
      { atMs: 20, type: 'cut', member: 'n3' },
      { atMs: 50, ...alice, isOnce: true },
      { atMs: 0, type: 'kill', member: 'n1', once: onFastAccept() },
      { atMs: 300, ...carol, member: 'n2' },
      { atMs: 900, type: 'kill', member: 'n2' },
      { atMs: 900, type: 'heal' },
      { atMs: 900, type: 'restart', member: 'n1' },
      { atMs: 1_300, ...bob, member: 'n1' },
    ],
    durationMs: 2_000,
  },
];
