import { describe, expect, test } from 'vitest';
import {
  extended,
  FastAcceptLearner,
  HeldFastAccepts,
  isHeld,
  type JournalEnd,
  mayPassOver,
  seriesOf,
} from '../../src/protocol/learner.ts';
import type { FastAccept } from '../../src/protocol/messages.ts';
import { type RegisterState, UNTOUCHED } from '../../src/protocol/register.ts';
import { accepted, ballotOf, proposal, state } from '../support/paxos.ts';

const HOME = ballotOf(0, 'n1', 3);

function holding(...numbers: number[]): HeldFastAccepts {
  const held = new HeldFastAccepts();
  for (const number of numbers) held.add(HOME, number);
  return held;
}

test('the series of fast accepts rises with the incarnation of the home, and then with the floor', () => {
  const series = [HOME, ballotOf(0, 'n1', 4), ballotOf(1, 'n2'), ballotOf(2, 'n1')].map(seriesOf);
  expect(series).toEqual([3, 4, 2 ** 32 + 1, 2 ** 32 + 2]);
});

test('the gaps of one series are none of the next', () => {
  const [held, floor] = [holding(1, 3), ballotOf(1, 'n2')];
  held.add(floor, 2);
  expect(held.has(seriesOf(floor), 2, 2)).toBe(true);
});

test('a fast accept is held only if it has writes, and all of them are marked as decided', () => {
  expect([isHeld(2, 2), isHeld(2, 1), isHeld(0, 0)]).toEqual([true, false, false]);
});

describe('a member holds a range of fast accepts', () => {
  test('only if it holds each of them', () => {
    const numbers = [2, 3, 6, 8, 5];
    const held = holding(...numbers);
    for (let first = 1; first <= 10; first += 1) {
      for (let last = first - 1; last <= 9; last += 1) {
        const range = Array.from({ length: last - first + 1 }, (_, at) => first + at);
        expect(held.has(3, first, last), `${first} to ${last}`).toBe(range.every((number) => numbers.includes(number)));
      }
    }
  });

  test('only of the latest series', () => {
    const held = holding(1, 3);
    held.add(ballotOf(0, 'n1', 4), 1);
    held.add(HOME, 2);
    expect([held.has(3, 1, 1), held.has(4, 1, 1), held.has(4, 2, 2)]).toEqual([false, true, false]);
  });

  test('not from before it had more gaps than it remembers', () => {
    expect(holding(1, 1_001, 1_026).has(3, 1, 1)).toBe(true);
    const held = holding(1, 1_001, 1_027);
    expect([held.has(3, 1, 1), held.has(3, 1_027, 1_027)]).toEqual([false, true]);
  });
});

describe('the last part of a journal that has only fast accepts', () => {
  const END: JournalEnd = { commit: 8, openingsAfter: 5, incarnation: 3, opening: 10 };
  const FAST_ACCEPTED = state('0/n1/3', accepted('0/n1/3', 'v'));
  const endWith = (states: readonly RegisterState[], ...fastAccepts: Pick<FastAccept, 'ballot' | 'number'>[]) =>
    extended(
      END,
      9,
      states.map((one) => ({ name: 'a', before: UNTOUCHED, after: one })),
      fastAccepts,
    );
  const numbered = (number: number, ballot = HOME) => ({ ballot, number });

  test('grows with further fast accepts of its series', () => {
    expect(endWith([FAST_ACCEPTED], numbered(11), numbered(13))).toEqual({ ...END, commit: 9, opening: 13 });
    expect(endWith([FAST_ACCEPTED], numbered(11))).toEqual({ ...END, commit: 9, opening: 11 });
  });

  test.each([
    ['a save without an opening', [FAST_ACCEPTED], []],
    ['a vote at another ballot', [FAST_ACCEPTED, state('1/n2/1')], [numbered(11)]],
    ['a decision', [{ ...FAST_ACCEPTED, decided: true }], [numbered(11)]],
    ['a repeated opening', [FAST_ACCEPTED], [numbered(10)]],
    ['openings out of order', [FAST_ACCEPTED], [numbered(9), numbered(12)]],
    ['another series', [state('0/n1/4')], [numbered(11, ballotOf(0, 'n1', 4))]],
  ])('begins again after %s', (_, states, fastAccepts) => {
    expect(endWith(states, ...fastAccepts).openingsAfter).toBe(9);
  });

  test('is passed over by a member that has read up to it, and holds all of its fast accepts', () => {
    const from = { ...END, commit: 5, opening: 7 };
    const mayPass = (start: JournalEnd, held: HeldFastAccepts) =>
      mayPassOver(start, END, (...range) => held.has(...range));
    expect(mayPass(from, holding(8, 9, 10))).toBe(true);
    expect(mayPass(from, holding(9, 10))).toBe(false);
    expect(mayPass({ ...from, commit: 4 }, holding(8, 9, 10))).toBe(false);
  });
});

describe('the learner of fast accepts', () => {
  const fastAccept = (number: number, ballot = HOME): FastAccept => ({
    ballot,
    number,
    writes: [{ name: `r${number}`, proposal: proposal('v') }],
    chosen: [],
  });

  test('learns nothing about a fast accept that it does not remember', () => {
    const learner = new FastAcceptLearner();
    learner.onFastAccept(fastAccept(1));
    for (const other of [fastAccept(2), fastAccept(1, ballotOf(1, 'n2'))]) {
      expect(learner.onSaved(other, [])).toEqual({ decides: [], markDecided: [] });
      expect(learner.onOwnChosen(other, other.number)).toEqual([]);
    }
  });

  test('forgets a fast accept that is saved and chosen', () => {
    const learner = new FastAcceptLearner();
    learner.onFastAccept(fastAccept(1));
    learner.onSaved(fastAccept(1), [{ type: 'accepted', name: 'r1', ballot: HOME }]);
    expect([learner.onOwnChosen(fastAccept(1), 1), learner.onOwnChosen(fastAccept(1), 1)]).toEqual([['r1'], []]);
  });

  test('remembers as many writes as it may, without counting those that are finished', () => {
    const learner = new FastAcceptLearner(2);
    learner.onFastAccept(fastAccept(1));
    learner.onSaved(fastAccept(1), []);
    learner.onOwnChosen(fastAccept(1), 1);
    for (const number of [2, 3]) learner.onFastAccept(fastAccept(number));
    const decision = { ballot: HOME, proposal: proposal('v') };
    expect(learner.onChosen(fastAccept(2), 2).decides).toEqual([{ type: 'decide', name: 'r2', decision }]);
  });
});
