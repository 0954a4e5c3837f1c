/** A word of the page, with the meaning that the glossary of docs/README.md gives it. */
export interface Term {
  readonly word: string;
  readonly meaning: string;
  /** Matches the texts that use it. Absent if the page always does. */
  readonly usedIn?: RegExp;
}

const TERMS: readonly Term[] = [
  { word: 'register', meaning: 'A name that gets one value, and keeps it.' },
  { word: 'member', meaning: 'A process with its own copy of the registers. It serves while it takes requests.' },
  { word: 'majority', meaning: 'More than half of the members. “stele status” calls it a quorum.' },
  { word: 'Stones', meaning: 'The picture of what each member has on its disk for one register.' },
  { word: 'Order', meaning: 'The picture of the messages about that register, with time going down.' },
  {
    word: 'round trip',
    meaning: 'A message to the others, and their answers. A write takes one for accept, and may need one for prepare.',
  },
  {
    word: 'home',
    usedIn: /\bhome\b/,
    meaning: 'The first member. It normally takes the writes, and needs no prepare.',
  },
  {
    word: 'accept',
    usedIn: /accept/,
    meaning: 'Asks a member to save a value at a ballot. An accepted value, drawn dashed, may still be replaced.',
  },
  {
    word: 'decided',
    usedIn: /decide/,
    meaning: 'Accepted by a majority at one ballot, and so final. Drawn solid. Papers on Paxos say “chosen”.',
  },
  {
    word: 'ballot',
    usedIn: /ballot/,
    meaning:
      'The number of an attempt, with the member that makes it. The higher number beats the lower, and then the later name: 1/n3 beats 1/n2. Ballot 0 is the home’s.',
  },
  {
    word: 'prepare',
    usedIn: /prepare|promise/,
    meaning: 'Asks a member for a promise to accept nothing below a ballot, and for the value that it has accepted.',
  },
  { word: 'proposer', usedIn: /propose/, meaning: 'A member that tries to get a value decided.' },
  { word: 'acceptor', usedIn: /acceptor/, meaning: 'A member that answers a proposer.' },
  { word: 'query', usedIn: /query/, meaning: 'Asks a member what it has accepted. The answer is called held.' },
  { word: 'won, lost', usedIn: /\b(won|lost)\b/, meaning: 'The register has the value of this write, or of another.' },
  { word: 'unknown', usedIn: /unknown/, meaning: 'No answer came in time. The write may have won, or may still win.' },
  {
    word: 'operation id',
    usedIn: /operation id|unknown/,
    meaning: 'Identifies a write. With the same id and value it is the same write, however often it is sent.',
  },
  {
    word: 'settle',
    usedIn: /settle|unknown/,
    meaning: 'To learn the outcome of an unknown write, by sending it again.',
  },
  { word: 'unavailable', usedIn: /unavailable/, meaning: 'No majority answered a read in time.' },
  { word: 'joining', usedIn: /starts, and/, meaning: 'The member has started, and does not serve yet.' },
  { word: 'silent', usedIn: /silent/, meaning: 'The page gets no reports from this member. It may be down.' },
  { word: 'dropped', usedIn: /cut off|is down|is paused/, meaning: 'The message did not arrive.' },
  { word: 'pulled', usedIn: /pulled/, meaning: 'A value that a member copies from another, to catch up.' },
  {
    word: 'epoch',
    usedIn: /epoch/i,
    meaning: 'A period with a fixed list of members. The list of epoch 1 is decided in the register _epoch.1.',
  },
  { word: 'seal', usedIn: /\bseal/, meaning: 'A member’s record that it accepts no more values in its epoch.' },
  {
    word: 'linearizability',
    usedIn: /lineariz/,
    meaning: 'The guarantee that clients are answered as if one machine took their requests one after the other.',
  },
];

/** Finds the words that a reader of this text has to know. */
export function termsIn(text: string): Term[] {
  return TERMS.filter(({ usedIn }) => usedIn?.test(text) ?? true);
}
