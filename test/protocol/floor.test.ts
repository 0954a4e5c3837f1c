import { describe, expect, it } from 'vitest';
import { BallotSource, compareBallots, NO_BALLOT } from '../../src/protocol/ballot.ts';
import {
  isAtOwnFloor,
  isOutbid,
  journalEndFor,
  mustRaiseFloor,
  onRaise,
  onReserve,
  rejectionByFloor,
} from '../../src/protocol/floor.ts';
import { HeldFastAccepts, seriesOf } from '../../src/protocol/learner.ts';
import { UNTOUCHED } from '../../src/protocol/register.ts';
import { ballot, proposal } from '../support/paxos.ts';

const FLOOR = ballot('3/n2/1');
const name = 'a';

describe('a floor', () => {
  it.each([
    ['4/n1/1', '4/n1/1'],
    ['3/n3/1', '3/n2/1'],
    ['2/n3/1', '3/n2/1'],
  ])('of 3/n2/1 that is asked to rise to %s becomes %s', (asked, result) => {
    const { state } = onRaise({ ...UNTOUCHED, promised: FLOOR }, { type: 'raise', name, ballot: ballot(asked) });
    expect(state.promised).toEqual(ballot(result));
  });

  it.each([
    ['prepare', '2/n3/1', true],
    ['prepare', '3/n2/1', true],
    ['prepare', '3/n3/1', false],
    ['accept', '0/n1/1', true],
    ['accept', '3/n2/1', false],
  ] as const)('of 3/n2/1 rejects a %s at %s: %s', (type, at, isRejected) => {
    const request = { type, name, ballot: ballot(at), proposal: proposal('x') };
    const rejection = { type: 'rejected', name, ballot: ballot(at), promised: FLOOR };
    expect(rejectionByFloor(FLOOR, UNTOUCHED, request)).toEqual(isRejected ? rejection : undefined);
  });

  it('hides no decision, and does not apply to the registers of epochs', () => {
    const low = ballot('1/n1/1');
    const decided = { promised: low, accepted: { ballot: low, proposal: proposal('x') }, decided: true };
    expect(rejectionByFloor(FLOOR, decided, { type: 'prepare', name, ballot: low })).toBeUndefined();
    expect(rejectionByFloor(FLOOR, UNTOUCHED, { type: 'prepare', name: '_epoch.1', ballot: low })).toBeUndefined();
  });

  it('is at a ballot that no register has had, or will get', () => {
    const ballots = new BallotSource('n2', 1);
    const before = ballots.next('a', ballot('5/n1/1'));
    const floor = ballots.nextFloor(FLOOR);
    expect(compareBallots(floor, before)).toBeGreaterThan(0);
    expect(compareBallots(ballots.next('b', NO_BALLOT), floor)).toBeGreaterThan(0);
  });
});

describe('a member that raises the floor', () => {
  it('reads a journal only if its acceptor has promised that very ballot', () => {
    const floors = [FLOOR, NO_BALLOT, ballot('3/n2/2')];
    expect(floors.map((floor) => journalEndFor(FLOOR, { floor, commit: 7 }))).toEqual([7, undefined, undefined]);
  });

  it('gives a register a state, and keeps one that it has', () => {
    const known = { ...UNTOUCHED, promised: ballot('1/n3/1') };
    expect(onReserve(UNTOUCHED, { type: 'reserve', name, ballot: FLOOR }).state.promised).toEqual(FLOOR);
    expect(onReserve(known, { type: 'reserve', name, ballot: FLOOR }).state).toBe(known);
  });

  it.each([
    ['0/n1/1', '0', false],
    ['0/n1/1', '1/n2/1', true],
    ['3/n2/1', '3/n2/1', false],
    ['3/n2/1', '2/n3/1', false],
    ['3/n2/1', '3/n1/1', true],
  ])('at %s is outbid by %s: %s', (own, floor, expected) => {
    expect(isOutbid(ballot(own), floor === '0' ? NO_BALLOT : ballot(floor))).toBe(expected);
  });

  it('is the only process whose fast accepts at it count', () => {
    const senders = [FLOOR, { member: 'n2', incarnation: 2 }, { member: 'n3', incarnation: 1 }];
    expect(senders.map((sender) => isAtOwnFloor({ ballot: FLOOR }, sender))).toEqual([true, false, false]);
    expect(isAtOwnFloor({ ballot: ballot('0/n2/1') }, FLOOR)).toBe(false);
  });

  it.each([
    [2_999, 3_000, false],
    [3_000, 3_000, true],
    [Number.MAX_SAFE_INTEGER, 0, false],
  ])('does so after %d ms, where the home has %d ms to come back: %s', (actingMs, homeAwayMs, expected) => {
    expect(mustRaiseFloor(actingMs, homeAwayMs)).toBe(expected);
  });
});

it('fast accepts at a floor are never taken for those of the home with the same numbers', () => {
  const held = new HeldFastAccepts();
  const home = ballot('0/n1/1');
  held.add(home, 1);
  expect(held.has(seriesOf(ballot('1/n2/1')), 1, 1)).toBe(false);
  held.add(ballot('1/n2/1'), 1);
  expect([held.has(seriesOf(ballot('1/n2/1')), 1, 1), held.has(seriesOf(home), 1, 1)]).toEqual([true, false]);
});
