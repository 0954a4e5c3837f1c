import type { RecordedEvent, RecordedMessage } from '../recording.ts';
import { type History, registerOf } from './history.ts';

/** An event in plain words. */
export interface Told {
  readonly atMs: number;
  readonly text: string;
  /** The members that it is about. */
  readonly members: readonly string[];
  readonly register: string | undefined;
  /** Sets the tone: what was settled, and what went wrong, stand out. */
  readonly tone: 'plain' | 'good' | 'bad';
  /** The event whose fields it stands for. */
  readonly event: RecordedEvent;
}

type Called = Extract<RecordedEvent, { type: 'called' }>;
type Sent = Extract<RecordedEvent, { type: 'sent' }>;

const tellings = new WeakMap<History, readonly Told[]>();

/** Tells a recording in sentences. One message to several members is one sentence. */
export function tellingOf(history: History): readonly Told[] {
  const told = tellings.get(history) ?? tellAll(history.events);
  tellings.set(history, told);
  return told;
}

function tellAll(events: readonly RecordedEvent[]): Told[] {
  const calls = new Map(events.flatMap((event) => (event.type === 'called' ? [[event.id, event] as const] : [])));
  const told = new Map<unknown, Told>();
  for (const event of events) {
    const key = keyOf(event);
    let sentence: Told | undefined;
    if (event.type === 'sent') sentence = tellSent(event, [...(told.get(key)?.members.slice(1) ?? []), event.to]);
    else if (event.type === 'returned') sentence = tellReturned(event, calls.get(event.id));
    else sentence = tell(event);
    if (sentence !== undefined) told.set(key, sentence);
  }
  return [...told.values()];
}

/** Returns the same key for events that make one sentence: a message to several members, or the cuts of one moment. */
function keyOf(event: RecordedEvent): unknown {
  if (event.type === 'cut' || event.type === 'healed') return event.atMs;
  if (event.type !== 'sent') return event;
  const { atMs, from, message } = event;
  return JSON.stringify([atMs, from, message.type, message.register, message.ballot, message.value]);
}

function tellSent(event: Sent, to: readonly string[]): Told {
  const { atMs, from, message } = event;
  const text = `${from} ${WORDS[message.type]?.(message, listed(to)) ?? `sends ${message.type} to ${listed(to)}`}`;
  return { atMs, text, members: [from, ...to], register: message.register, tone: 'plain', event };
}

function tellReturned(event: Extract<RecordedEvent, { type: 'returned' }>, call: Called | undefined): Told | undefined {
  if (call?.member === undefined) return undefined;
  const { atMs, outcome, value } = event;
  const { client, member, operation, register } = call;
  const has = value === undefined ? '' : `: ${register} has “${value}”`;
  const text = `${sentenceCase(client)} gets “${outcome}” for the ${operation} at ${member}${has}`;
  return { atMs, text, members: [member], register, tone: outcome === 'won' ? 'good' : 'plain', event };
}

function sentenceCase(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/** Says whether a member takes the writes, and in how many round trips if that is known. */
function leadershipText({
  takesWrites,
  oneRoundTrip,
}: {
  takesWrites: boolean;
  oneRoundTrip?: boolean | undefined;
}): string {
  if (!takesWrites) return 'takes no more writes';
  if (oneRoundTrip === undefined) return 'takes the writes';
  return `takes the writes, in ${oneRoundTrip ? 'one round trip' : 'two round trips'}`;
}

type Sentence = (message: RecordedMessage, to: string) => string;

/** What a message says, in the words of Paxos. */
const WORDS: Readonly<Record<string, Sentence>> = {
  open: ({ ballot, value }, to) =>
    ballot === '0'
      ? `asks ${to} to accept “${value}”. It is the home, so ballot 0 needs no promises`
      : `asks ${to} to accept “${value}”. A majority has promised ballot ${ballot} for all registers`,
  opened: ({ value }, to) => `has accepted “${value}”, and tells ${to}`,
  prepare: ({ ballot }, to) => `sends prepare to ${to}, to get a promise for ballot ${ballot}`,
  promised: ({ ballot, value }, to) =>
    value === undefined
      ? `promises ballot ${ballot} to ${to}. It has accepted nothing so far`
      : `promises ballot ${ballot} to ${to}, and reports that it has accepted “${value}”`,
  accept: ({ ballot, value }, to) => `asks ${to} to accept “${value}” at ballot ${ballot}`,
  accepted: ({ ballot }, to) => `has accepted it at ballot ${ballot}, and tells ${to}`,
  rejected: ({ ballot, fields }, to) =>
    `rejects ballot ${ballot} of ${to}: it has promised ${shortBallot(fields.promised)}, which is not lower`,
  retired: (_, to) => `tells ${to} that the name is retired: nobody can write or read it again`,
  query: (_, to) => `sends a query to ${to}`,
  held: ({ value }, to) =>
    value === undefined
      ? `answers the query of ${to}: it has accepted nothing`
      : `answers the query of ${to}: it has accepted “${value}”`,
  decide: ({ value }, to) => `tells ${to} that “${value}” is decided`,
  decided: ({ value }, to) => `tells ${to} that “${value}” was decided earlier`,
  pulled: ({ value }, to) => `sends “${value}” to ${to}, which has pulled it to catch up`,
  seal: (_, to) => `asks ${to} to seal the epoch`,
  sealed: (_, to) => `has sealed the epoch, and tells ${to}`,
  refusal: (_, to) => `refuses to take ${to} for a member`,
};

/** Leaves out the incarnation, as all other ballots of the page do. */
function shortBallot(ballot: unknown): string {
  return String(ballot).split('/').slice(0, 2).join('/');
}

function tell(event: RecordedEvent): Told | undefined {
  const { atMs } = event;
  const register = registerOf(event);
  const as = (text: string, members: readonly string[], tone: Told['tone'] = 'plain') => {
    return { atMs, text, members, register, tone, event };
  };
  switch (event.type) {
    case 'called': {
      const { client, member, operation, value } = event;
      // The member that gets a call of the page reports it too.
      if (member === undefined) return undefined;
      const what = operation === 'write' ? `to write “${value}” to ${register}` : `to read ${register}`;
      return as(`${sentenceCase(client)} asks ${member} ${what}`, [member]);
    }
    case 'chosen':
      return as(`A majority has accepted “${event.value}”, so ${register} is decided`, [], 'good');
    case 'found':
      return as(`The disk of ${event.member} has “${event.value}” for ${register}, as decided`, [event.member]);
    case 'state': {
      const { member, state, lacksQuorum } = event;
      const what = lacksQuorum ? 'hears no majority' : STAGES[state];
      const tone = state === 'serving' && !lacksQuorum ? 'plain' : 'bad';
      return as(`${member} ${what}`, [member], tone);
    }
    case 'charge':
      return as(`${event.member} ${leadershipText(event)}`, [event.member]);
    case 'cut': {
      const [cutOff] = event.between;
      return as(`${listed(cutOff)} ${cutOff.length === 1 ? 'is' : 'are'} cut off from the others`, cutOff, 'bad');
    }
    case 'healed':
      return as('No member is cut off any more', []);
    case 'members':
      return as(
        `The members of epoch ${event.epoch} are ${listed(event.members)}, and ${event.members[0]} is the home`,
        event.members,
      );
    case 'violated':
      return as(`A guarantee is broken: ${event.property}. ${event.detail}`, [], 'bad');
    case 'returned':
    case 'lost':
    case 'received':
    case 'saved':
    case 'learned':
    case 'sent':
    case 'counted':
      return undefined;
  }
}

const STAGES = {
  down: 'is down',
  paused: 'is paused: it neither hears nor speaks',
  silent: 'is silent',
  joining: 'starts, and looks for the others',
  serving: 'serves',
  draining: 'leaves in order',
  failed: 'has failed, and takes no part any more. Its details say why',
} as const;

function listed(names: readonly string[]): string {
  return names.length < 2 ? names.join('') : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;
}
