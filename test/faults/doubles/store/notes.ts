import { isDeepStrictEqual } from 'node:util';
import { expect } from 'vitest';
import type { Followed, Store } from '../../../../src/common/ports.ts';
import { isRetirementEntry } from '../../../../src/protocol/register.ts';
import { drawChanges, save } from './saves.ts';
import type { Ending, Trial } from './trial.ts';

/** The marks and the positions of a store. They cost no commit, and so may be lost. */
export class Notes {
  readonly #trial: Trial;
  /** All positions that were noted, by peer. */
  readonly #positions = new Map<string, Followed[]>();
  /** The marks and the positions that the store showed when it was opened. */
  #opened = { marks: [] as readonly string[], followed: new Map<string, Followed>() };

  constructor(trial: Trial) {
    this.#trial = trial;
  }

  /** Marks some votes, while the next save of one of them may be prepared already. */
  async mark(): Promise<void> {
    const trial = this.#trial;
    const { dice, saved, marked } = trial;
    const votes = [...saved].flatMap(([name, { accepted, decided }]) => (accepted && !decided ? [name] : []));
    const names = dice.shuffle(votes.filter((name) => !trial.mayLack(name) && !isRetirementEntry(name))).slice(0, 2);
    for (const name of names) marked.add(name);
    const changes = dice.chance(0.3) ? await drawChanges(trial, names) : [];
    trial.store.markDecided(names);
    const shown = await this.#shownMarks();
    trial.note(
      'a mark is not shown',
      names.some((name) => !shown.includes(name)),
    );
    await save(trial, changes);
    const left = await this.#shownMarks();
    trial.note(
      'a save removes a mark',
      shown.some((name) => !left.includes(name) && !saved.get(name)?.decided),
    );
  }

  async follow(): Promise<void> {
    const { dice, store } = this.#trial;
    const member = dice.pick(['n2', 'n3']);
    const earlier = this.#positions.get(member) ?? [];
    const further = dice.chance(0.5) ? { further: { commit: earlier.length + 5, undecided: ['a.1'] } } : {};
    const followed = { storeId: `of-${member}`, commit: earlier.length, ...further };
    this.#positions.set(member, [...earlier, followed]);
    const expected = new Map(store.followed).set(member, followed);
    store.noteFollowed(member, followed);
    expect(store.followed, 'followed').toEqual(expected);
  }

  /** Looks at the notes before and after a restart. */
  async across(ending: Ending, restart: () => Promise<void>): Promise<void> {
    const trial = this.#trial;
    const [marks, followed] = [await this.#shownMarks(), new Map(trial.store.followed)];
    await restart();
    const [older, opened] = [
      this.#opened,
      { marks: await this.#shownMarks(), followed: new Map(trial.store.followed) },
    ];
    this.#opened = opened;
    const lost = marks.filter((name) => !opened.marks.includes(name) && !trial.saved.get(name)?.decided);
    trial.note(`${ending} loses a mark`, lost.length > 0);
    trial.note('a mark outlasts a crash', ending === 'a crash' && opened.marks.length > 0);
    trial.note(
      'a mark outlasts one restart and not the next',
      lost.some((name) => older.marks.includes(name)),
    );
    for (const [member, position] of opened.followed) {
      const noted = this.#positions.get(member)?.flatMap((one) => [one, withoutRetired(one, trial.store)]);
      expect(noted, 'followed after a restart').toContainEqual(position);
    }
    for (const [member, position] of followed) {
      const isKept = [position, withoutRetired(position, trial.store)].some((one) =>
        isDeepStrictEqual(opened.followed.get(member), one),
      );
      trial.note(`${ending} loses a position`, !isKept);
      trial.note('a position outlasts a crash that loses a mark', ending === 'a crash' && isKept && lost.length > 0);
      trial.note(
        'a position outlasts one restart and not the next',
        older.followed.has(member) && !opened.followed.has(member),
      );
    }
  }

  /** Lists the registers that the store shows as decided by a mark alone. */
  async #shownMarks(): Promise<readonly string[]> {
    const trial = this.#trial;
    const names = [...trial.marked].filter((name) => !trial.saved.get(name)?.decided && !trial.mayLack(name));
    const states = await trial.load(names);
    return names.filter((name) => states.get(name)?.decided);
  }
}

/** A store on disk leaves retired names out of its positions. */
function withoutRetired(position: Followed, { retired }: Store): Followed {
  const { further } = position;
  if (further === undefined) return position;
  return { ...position, further: { ...further, undecided: further.undecided.filter((name) => !retired.covers(name)) } };
}
