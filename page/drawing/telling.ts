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

type Sent = Extract<RecordedEvent, { type: 'sent' }>;

const tellings = new WeakMap<History, readonly Told[]>();

/** Tells a recording in sentences. One message to several members is one sentence. */
export function tellingOf(history: History): readonly Told[] {
  const known = tellings.get(history);
  if (known !== undefined) return known;
  const told: Told[] = [];
  const broadcasts = new Map<string, number>();
  for (const event of history.events) {
    if (event.type !== 'sent') {
      const sentence = tell(event);
      if (sentence !== undefined) told.push(sentence);
      continue;
    }
    const { from, message } = event;
    const key = JSON.stringify([event.atMs, from, message.type, message.register, message.ballot, message.value]);
    const at = broadcasts.get(key);
    const earlier = at === undefined ? undefined : told[at];
    const to = [...(earlier?.members.slice(1) ?? []), event.to];
    const sentence = tellSent(event, to);
    if (at === undefined) broadcasts.set(key, told.push(sentence) - 1);
    else told[at] = sentence;
  }
  tellings.set(history, told);
  return told;
}

function tellSent(event: Sent, to: readonly string[]): Told {
  const { atMs, from, message } = event;
  const text = `${from} ${WORDS[message.type]?.(message, listed(to)) ?? `sends ${message.type} to ${listed(to)}`}`;
  return { atMs, text, members: [from, ...to], register: message.register, tone: 'plain', event };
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
      ? `asks ${to} to accept “${value}”. It is the home, so round 0 needs no promises`
      : `asks ${to} to accept “${value}”. A majority has promised round ${ballot} for all registers`,
  opened: ({ value }, to) => `has “${value}” on its disk, and tells ${to}`,
  prepare: ({ ballot }, to) => `asks ${to} to promise round ${ballot}`,
  promised: ({ ballot, value }, to) =>
    value === undefined
      ? `promises ${ballot} to ${to}. It has accepted nothing so far`
      : `promises ${ballot} to ${to}, and reports that it has accepted “${value}”`,
  accept: ({ ballot, value }, to) => `asks ${to} to accept “${value}” in round ${ballot}`,
  accepted: ({ ballot }, to) => `has accepted it in round ${ballot}, and tells ${to}`,
  rejected: ({ ballot, fields }, to) =>
    `refuses round ${ballot} of ${to}: it has promised ${fields.promised ?? 'a higher one'}`,
  retired: (_, to) => `tells ${to} that the name is retired: nobody can write or read it again`,
  query: (_, to) => `asks ${to} what they hold`,
  held: ({ value }, to) =>
    value === undefined ? `holds nothing, and tells ${to}` : `holds “${value}”, and tells ${to}`,
  decide: ({ value }, to) => `tells ${to} that “${value}” was chosen`,
  decided: ({ value }, to) => `tells ${to} that “${value}” was chosen long ago`,
};

function tell(event: RecordedEvent): Told | undefined {
  const { atMs } = event;
  const register = registerOf(event);
  const as = (text: string, members: readonly string[], tone: Told['tone'] = 'plain') => {
    return { atMs, text, members, register, tone, event };
  };
  switch (event.type) {
    case 'called': {
      const { client, member, operation, value } = event;
      const what = operation === 'write' ? `to write “${value}” to ${register}` : `to read ${register}`;
      return as(`${client} asks ${member} ${what}`, [member]);
    }
    case 'returned':
      return as(
        `The answer is ${event.outcome}${event.value === undefined ? '' : `: “${event.value}”`}`,
        [],
        event.outcome === 'won' ? 'good' : 'plain',
      );
    case 'chosen':
      return as(`A majority has “${event.value}”. ${register} has this value for ever`, [], 'good');
    case 'state':
      return as(
        `${event.member} ${STAGES[event.state]}${event.reason === undefined ? '' : `: ${event.reason}`}`,
        [event.member],
        event.state === 'serving' ? 'plain' : 'bad',
      );
    case 'charge':
      return as(`${event.member} ${leadershipText(event)}`, [event.member]);
    case 'cut':
      return as(
        `No message passes between ${listed(event.between[0])} and ${listed(event.between[1])}`,
        event.between.flat(),
        'bad',
      );
    case 'healed':
      return as('Everybody hears everybody again', []);
    case 'members':
      return as(
        `Epoch ${event.epoch} begins: ${listed(event.members)} vote, and ${event.members[0]} is the home`,
        event.members,
      );
    case 'violated':
      return as(`Broken: ${event.property}. ${event.detail}`, [], 'bad');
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
  joining: 'starts, and looks for the others',
  serving: 'serves',
  draining: 'leaves in order',
  failed: 'has failed, and will not vote again',
} as const;

function listed(names: readonly string[]): string {
  return names.length < 2 ? names.join('') : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;
}
