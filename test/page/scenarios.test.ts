import { describe, expect, test } from 'vitest';
import { frameAt } from '../../page/drawing/frame.ts';
import { historyOf, registerOf } from '../../page/drawing/history.ts';
import { tellingOf } from '../../page/drawing/telling.ts';
import type { RecordedEvent } from '../../page/recording.ts';
import { MISTAKES } from '../../page/simulated/mistakes.ts';
import { runScenario } from '../../page/simulated/run.ts';
import { SCENARIOS } from '../../page/simulated/scenarios.ts';
import { SimulatedSource } from '../../page/simulated/source.ts';
import type { Source } from '../../page/source.ts';
import { ReadingPlayer } from '../../page/tour/reading-player.ts';
import { sample } from '../support/long.ts';

/** Each must tell its story whatever the seed is. */
const SEEDS = sample([1, 17], 1);

type Of<Type> = Extract<RecordedEvent, { type: Type }>;

/** One run, and what is asked of it. */
class Story {
  readonly events: readonly RecordedEvent[];

  constructor(events: readonly RecordedEvent[]) {
    this.events = events;
  }

  all<Type extends RecordedEvent['type']>(type: Type): Of<Type>[] {
    return this.events.filter((event): event is Of<Type> => event.type === type);
  }

  sent(type: string, from?: string): Of<'sent'>[] {
    return this.all('sent').filter((event) => event.message.type === type && (from ?? event.from) === event.from);
  }

  /** The chosen values of the seat. */
  chosen(): string[] {
    return this.all('chosen').flatMap(({ register, value }) => (register.startsWith('_') ? [] : [value]));
  }

  /** All that a client was told, in order. */
  told(client: string): string[] {
    const ids = this.all('called').flatMap((call) => (call.client === client ? [call.id] : []));
    return this.all('returned').flatMap(({ id, outcome, value }) =>
      ids.includes(id) ? [value === undefined ? outcome : `${outcome} ${value}`] : [],
    );
  }

  momentOf(is: (event: RecordedEvent) => boolean): number {
    return this.events.find(is)?.atMs ?? Number.NaN;
  }

  whenSaved(member: string): number {
    return this.momentOf((event) => event.type === 'saved' && event.member === member);
  }

  whenIn(member: string, state: string): number {
    return this.momentOf((event) => event.type === 'state' && event.member === member && event.state === state);
  }

  get whenChosen(): number {
    return this.momentOf(({ type }) => type === 'chosen');
  }
}

/** What the sentences of each scenario claim. */
const CLAIMS: Readonly<Record<string, (story: Story) => void>> = {
  write: (story) => {
    expect(story.sent('open').map(({ to }) => to)).toEqual(['n2', 'n3']);
    expect(story.told('Alice')).toEqual(['won alice']);
    // Chosen with the second of three saves, before anybody was told.
    expect(story.whenChosen).toBe(story.all('saved')[1]?.atMs);
  },
  duel: (story) => {
    expect(new Set(story.sent('prepare').map(({ message }) => message.ballot)).size).toBeGreaterThan(1);
    expect(story.sent('rejected').length).toBeGreaterThan(0);
    expect(story.chosen()).toHaveLength(1);
    expect([...story.told('Alice'), ...story.told('Bob')].map((one) => one.split(' ')[0]).sort()).toEqual([
      'lost',
      'won',
    ]);
  },
  'late-proposer': (story) => {
    expect(story.whenIn('n2', 'paused')).toBeLessThan(
      story.momentOf((event) => event.type === 'sent' && event.from === 'n3' && event.message.type === 'prepare'),
    );
    expect(story.sent('rejected', 'n1').map(({ message }) => message.fields)).toContainEqual({
      ballot: '1/n2/1',
      promised: '1/n3/1',
    });
    expect([...story.told('Alice'), ...story.told('Bob')]).toEqual(['lost bob', 'won bob']);
  },
  'home-dies': (story) => {
    expect(story.whenSaved('n1')).toBeGreaterThan(story.whenIn('n1', 'joining'));
    expect(story.sent('promised').some(({ message }) => message.value === 'alice')).toBe(true);
    expect(story.sent('accept', 'n2').every(({ message }) => message.value === 'alice')).toBe(true);
    expect(story.told('Alice')).toEqual(['unknown', 'won alice']);
  },
  'majority-lost': (story) => {
    expect(story.whenChosen).toBeGreaterThan(story.whenIn('n2', 'serving'));
    expect(story.told('Alice')[0]).toBe('unknown');
    expect(story.told('Alice').at(-1)).toBe('won alice');
  },
  'reader-finishes': (story) => {
    const readMs = story.momentOf((event) => event.type === 'called' && event.operation === 'read');
    expect(story.whenChosen).toBeGreaterThan(readMs);
    expect(story.sent('accept', 'n2').length).toBeGreaterThan(0);
    expect(story.told('Alice')).toEqual(['unknown']);
    expect(story.told('Carol')).toEqual(['decided alice']);
  },
  'wiped-disk': (story) => {
    expect(story.sent('refusal').map(({ message }) => message.fields.refusal)).toContain('lost-disk');
    expect(story.whenIn('n3', 'failed')).toBeGreaterThan(story.whenChosen);
    expect(story.told('Bob')[0]).toBe('unknown');
    expect(story.told('Bob').at(-1)).toBe('lost alice');
  },
  'lost-reply': (story) => {
    expect(story.told('Alice')).toEqual(['unknown', 'won alice']);
    expect(story.told('Bob')).toEqual(['lost alice']);
  },
  'members-change': (story) => {
    expect(story.all('members')).toMatchObject([{ epoch: 1, members: ['n1', 'n2', 'n4'] }]);
    expect(story.sent('seal').length).toBeGreaterThan(0);
    expect(story.whenIn('n1', 'down')).toBeGreaterThan(story.whenIn('n4', 'serving'));
    expect(story.told('Carol')).toEqual(['decided alice']);
  },
  'home-vanishes': (story) => {
    expect(story.sent('promised').some(({ message }) => message.value === 'alice')).toBe(true);
    expect(story.sent('accept', 'n3').every(({ message }) => message.value === 'alice')).toBe(true);
    expect([...story.told('Alice'), ...story.told('Bob')]).toEqual(['won alice', 'lost alice']);
  },
  split: (story) => {
    expect(story.chosen()).toEqual(['bob']);
    expect(story.told('Alice').at(-1)).toBe('lost bob');
    expect(story.told('Bob').at(-1)).toBe('won bob');
  },
  'crash-after-answer': (story) => {
    expect(story.whenSaved('n2')).toBeLessThan(story.whenIn('n2', 'down'));
    expect(story.told('Alice')).toEqual(['won alice']);
    expect(story.told('Bob').at(-1)).toBe('lost alice');
  },
  'late-reader': (story) => {
    expect(story.whenSaved('n3')).not.toBeLessThan(story.momentOf(({ type }) => type === 'healed'));
    expect(story.told('Carol')).toEqual(['decided alice']);
  },
  'half-written': (story) => {
    expect(story.chosen()).toEqual(['bob']);
    expect(story.told('Carol')).toEqual(['unavailable']);
    expect(story.told('Bob').at(-1)).toBe('won bob');
  },
};

/** How long it takes to watch, with the time to read. */
function secondsOf(source: Source): number {
  const player = new ReadingPlayer(source);
  let ticks = 0;
  for (; player.isPlaying.value; ticks += 1) player.tick(100);
  return ticks / 10;
}

describe.each(SCENARIOS)('the scenario "$title"', ({ id, sentences }) => {
  test.each(SEEDS)('shows what it says, seed %i', async (seed) => {
    const source = await SimulatedSource.open({ scenario: id, seed });
    expect(secondsOf(source)).toBeLessThan(60);
    const story = new Story(source.events);
    expect(story.all('violated')).toEqual([]);
    expect(story.all('explained').map(({ text }) => text)).toEqual(sentences.map(({ text }) => text));
    CLAIMS[id]?.(story);
    expect(CLAIMS).toHaveProperty([id]);
  });
});

// Without the mistake the same runs break nothing, as the tests above hold.
test.each(MISTAKES)('the mistake "$title" breaks a guarantee', async ({ id, scenario, lesson }) => {
  for (const seed of SEEDS) {
    const story = new Story((await runScenario({ scenario, seed, mistake: id })).events);
    expect(story.all('violated')).toHaveLength(1);
    expect(story.all('explained').at(-1)?.text).toBe(lesson);
  }
});

test('a scenario that is not there is refused with those that are', async () => {
  await expect(runScenario({ scenario: 'dual', seed: 1 })).rejects.toThrow(/no scenario dual.*duel/);
});

test('what a reader does leaves the past as it was, and changes what follows', async () => {
  const run = { scenario: 'write', seed: 4 };
  const before = (await runScenario(run)).events;
  const action = { type: 'kill', member: 'n3', atMs: 52 } as const;
  const after = (await runScenario({ ...run, actions: [action] })).events;
  const past = (events: readonly RecordedEvent[]) => events.filter(({ atMs }) => atMs < action.atMs);
  expect(past(after)).toEqual(past(before));
  expect(new Story(after).whenIn('n3', 'down')).toBeCloseTo(52);
  // Two of three are enough.
  expect(new Story(after).told('Alice')).toEqual(['won alice']);
  expect(new Story(after).whenSaved('n3')).toBeNaN();
});

test('members that the reader cuts off are connected again one by one', async () => {
  const source = await SimulatedSource.open({ scenario: 'write', seed: 1 });
  const conditionsAt = (atMs: number) => frameAt(source, atMs).members.map(({ condition }) => condition);
  await source.act({ type: 'cut', target: 'n2' }, 10);
  await source.act({ type: 'cut', target: 'n3' }, 20);
  await source.act({ type: 'heal', target: 'n3' }, 30);
  expect(conditionsAt(25)).toEqual(['no majority', 'cut off', 'cut off']);
  expect(conditionsAt(35)).toEqual(['serving', 'cut off', 'serving']);
  expect(new Story(source.events).whenSaved('n2')).toBeNaN();
  expect(new Story(source.events).told('Alice')).toEqual(['won alice']);
});

test('the queries that only test a link are not shown', async () => {
  const { events } = await runScenario({ scenario: 'majority-lost', seed: 1 });
  expect(events.map(registerOf)).toContain('_epoch.-1');
  expect(historyOf(events).events.map(registerOf)).not.toContain('_epoch.-1');
});

test.each(SCENARIOS)('"$title" has one word for each thing', async ({ id, title, sentences }) => {
  const { events } = await runScenario({ scenario: id, seed: 1 });
  const texts = [...sentences, ...tellingOf(historyOf(events))].map(({ text }) => text);
  const mistakes = MISTAKES.filter(({ scenario }) => scenario === id).flatMap((one) => [one.title, one.lesson]);
  const others = /\b(chosen|vot(e|es|ed)|opened|round(?! trip))\b/;
  expect([title, ...texts, ...mistakes].filter((text) => others.test(text))).toEqual([]);
});
