import { expect, test } from 'vitest';
import { journalsForFastPath, rejectionByFloor } from '../../src/protocol/floor.ts';
import { UNTOUCHED } from '../../src/protocol/register.ts';
import { FastProposedNames, isFromHome, isWhole, mayFastPropose } from '../../src/protocol/round-zero.ts';
import { isFar, isHome, mayTakeWrites, mustActAsLeader } from '../../src/protocol/succession.ts';
import { accepted, ballot, proposal, state } from '../support/paxos.ts';

test('the home is the first member', () => {
  expect(['n2', 'n1'].map((member) => isHome(member, ['n2', 'n1']))).toEqual([true, false]);
});

test('a fast accept of round 0 counts only from the home, at the ballot of its present incarnation', () => {
  const isFrom = (at: string, member: string) => isFromHome({ ballot: ballot(at) }, { member, incarnation: 3 }, 'n1');
  expect(isFrom('0/n1/3', 'n1')).toBe(true);
  expect([isFrom('0/n2/3', 'n2'), isFrom('0/n2/3', 'n1'), isFrom('0/n1/2', 'n1')]).toEqual([false, false, false]);
});

test('a register is fast-proposed only if the store holds nothing of it, and no fast accept of it is unsaved', () => {
  expect([
    mayFastPropose(undefined, false),
    mayFastPropose(undefined, true),
    mayFastPropose(state('1/n2/1'), false),
  ]).toEqual([true, false, false]);
});

test('a fast-proposed name is remembered until the own vote on it is saved', () => {
  const fastAccept = (name: string) => ({ writes: [{ name, proposal: proposal('v') }] });
  const names = new FastProposedNames();
  for (const name of ['a', 'b']) names.add(fastAccept(name));
  names.onSaved(fastAccept('a'));
  expect(['a', 'b', 'c'].map((name) => names.has(name))).toEqual([false, true, false]);
});

test('a fast accept is reported by its number only if it got all of its own writes chosen', () => {
  const chosen = { phase: 'chosen', name: 'a', decision: accepted('0/n1/1', 'v'), isCounted: true } as const;
  const beaten = { phase: 'beaten', name: 'b', ballot: ballot('0/n1/1'), highest: ballot('1/n2/1') } as const;
  const wholes = [chosen, { ...chosen, isCounted: false }, beaten].map((other) => isWhole([chosen, other]));
  expect(wholes).toEqual([true, false, false]);
});

test('a member acts as leader if all ahead of it are gone, and keeps the writes while it hears a majority', () => {
  expect([mustActAsLeader([true, true], false), mustActAsLeader([true, false], false)]).toEqual([true, false]);
  expect([2, 3].map((heard) => mayTakeWrites(heard, 5))).toEqual([false, true]);
});

test('members are far from a round trip of 2 ms on', () => {
  expect([1.9, 2].map(isFar)).toEqual([false, true]);
});

test('a member fast-proposes at its floor after the journals of a majority', () => {
  expect([3, 4, 5].map(journalsForFastPath)).toEqual([2, 3, 3]);
});

test('a floor forbids neither a query nor a decision', () => {
  const requests = [
    { type: 'query', name: 'a' },
    { type: 'decide', name: 'a', decision: accepted('0/n1/1', 'v') },
  ] as const;
  for (const request of requests) expect(rejectionByFloor(ballot('2/n2/1'), UNTOUCHED, request)).toBeUndefined();
});
