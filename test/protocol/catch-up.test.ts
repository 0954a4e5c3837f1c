import { expect, test } from 'vitest';
import { countsForList, decisionIn, journalsToList, mayFollow, mustTake } from '../../src/protocol/catch-up.ts';
import { accepted, state } from '../support/paxos.ts';

const DECISION = accepted('1/n1/1', 'v');
const [PROMISED, VOTED, DECIDED] = [state('1/n1/1'), state('1/n1/1', DECISION), state('1/n1/1', DECISION, true)];

test('only a saved decision spares a member taking one: its own vote may have lost', () => {
  expect([undefined, VOTED, DECIDED].map(mustTake)).toEqual([true, true, false]);
});

test('a vote in a page is a decision only with the mark', () => {
  expect([undefined, VOTED, DECIDED].map(decisionIn)).toEqual([null, null, DECISION]);
});

test('only the journal of an admitted store is followed', () => {
  expect([false, true].map(mayFollow)).toEqual([false, true]);
});

test('a list needs the journals of a majority', () => {
  expect([1, 3, 4, 5].map(journalsToList)).toEqual([1, 2, 3, 3]);
});

test('a journal counts for a list in its own epoch, while it has no vote on the next members', () => {
  expect([undefined, PROMISED, VOTED].map((choice) => countsForList(2, 2, choice))).toEqual([true, true, false]);
  expect(countsForList(2, 3, undefined)).toBe(false);
});
