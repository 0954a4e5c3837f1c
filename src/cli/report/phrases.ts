import { getSystemErrorMap } from 'node:util';

/*
 * The sentences of logs and errors can have names of registers, senders, paths and addresses in any place. So a report
 * keeps only the phrases that are listed here, and a new sentence is left out until somebody adds its harmless parts.
 *
 * In a phrase, # stands for a number, and @ for the id of a member. A name can be a word or a number, but it has no
 * space. So a phrase has several words, unless ^ ties it to the start, which stele always writes itself.
 */

const OF_MEMBERS = [
  '^joining: looking for the other members',
  '^serving$',
  '^draining: completing the requests in progress',
  '^stopped$',
  '^failed: it no longer answers',
  '^leaving: (?:SIGHUP|SIGINT|SIGTERM)',
  '^@ of @(?:, @)*, incarnation #$',
  '^serves metrics and probes on',
  '^hears @ \\(incarnation #\\)',
  '^has not heard @ for # s',
  '^ignores @:',
  '^takes the writes$',
  '^leaves the writes to others',
  '^writes in one round trip, (?:as the home|at its floor #/@/#)',
  '^refuses all requests:',
  '^accepts requests again',
  'The prefix is taken',
  '^overloaded: dropped requests of members',
  '^This member is overloaded\\. Requests refused with 429: #',
  '^This member is the home, and (?:votes|no longer counts as slow|answers in # ms where the others take # ms)',
  '^This member hears @, but gets no answers from it',
  '^This store is new',
  '^This observer (?:takes no requests until it has the rules|hears none of its members)',
  '^The members are changing',
  '^Passed over:',
  'tries to join on this prefix',
  'runs under the same id',
  '^Member @ runs a release that is too old',
  '^A member or a command of a release that is too old asked for the journal',
  '^This may be temporary, so the member retries for # seconds',
  'The member stops, because (?:a rule of the protocol was found broken|it cannot trust its own state any more)',
  'decided twice, with two different proposals',
  'The member keeps serving',
  '\\(# times\\)$',
];

const OF_BATCHES = [
  '^(?:asked the members|answered @):',
  '^(?:opened|finished an opening of|finished rounds of) # registers',
  '^was welcomed by @ within # ms',
  '^committed # registers in # ms',
  '^register(?= )',
  'is decided$',
];

const OF_RETIREMENT = ['^has retired', '^has erased from its store', '^retires names below', '^stops the mark of'];

const OF_STORES = [
  '^(?:checks its store|converts its store to the current format|completes the index of its store): # %',
  '^The disk of this member (?:answers again|is quick again|has not answered for # s|is slow)',
  'a commit takes # ms',
  '^(?:A commit|# commits) of this member took (?:up to )?# ms',
  'There is no store',
  'The store',
  '^(?:Another|This very) process \\(#\\)?',
  'could not be (?:opened|compacted)',
  'is (?:damaged|locked)',
  'was not closed',
  'has forgotten votes',
  'has served with --prefix',
  '^The first registers in',
  '^The prefix could not be recorded',
  '^The roster of learners and observers cannot be read',
  'cannot save its roster',
  'was written by (?:a later|an earlier) version of stele',
  'no space is left on its disk',
  'the disk failed to read or to write',
  'its file system is mounted read-only',
];

const OF_NATS = [
  '^lost the connection to NATS',
  '^has no connection to NATS, and keeps trying',
  '^connected to NATS again',
  '^the NATS server is shutting down',
  '^NATS reports an error:',
  'an address that NATS advertises',
  '^NATS does not permit this (?:member|user) to (?:publish|subscribe)',
  '^NATS ended the service of this member',
  '^The connection to NATS (?:of this member was closed|was lost)',
  '^No NATS server can be reached',
  '^NATS cannot be used',
  '^No member answered',
  '^Members of several clusters answered',
  '^A message on',
  'was dropped:',
  '^The stream',
  'is gone, or its JetStream is off or out of reach',
  'does not answer',
];

const OF_REPORTS = ['^The log has no lines in JSON', '^Unexpected error:'];

/** The codes of the system, such as ENOSPC, where an error of Node or of a store has them. */
const CODE = `(?:${Array.from(getSystemErrorMap().values(), ([code]) => code).join('|')})`;
const OF_SYSTEM = [`\\(${CODE}\\)`, `(?<=^Unexpected error: )${CODE}:`];

const KNOWN = new RegExp(
  `(${[OF_MEMBERS, OF_BATCHES, OF_RETIREMENT, OF_STORES, OF_NATS, OF_REPORTS, OF_SYSTEM].flat().join('|')})`
    .replaceAll('#', '\\d+(?:\\.\\d+)?')
    .replaceAll('@', '[\\w-]+'),
);

/** Returns the known phrases of a sentence, with … for everything else. */
export function knownPhrasesOf(sentence: string): string {
  return sentence
    .split(KNOWN)
    .flatMap((part, at) => (at % 2 === 1 ? part : /[^\s.,:)]/.test(part) ? '…' : []))
    .join(' ');
}
