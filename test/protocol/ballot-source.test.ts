import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { type Ballot, BallotSource, compareBallots, NO_BALLOT, nextIncarnation } from '../../src/protocol/ballot.ts';
import { ballotOf } from '../support/paxos.ts';

test('the first round of a register is round 1', () => {
  expect(new BallotSource('n1', 7).next('a', NO_BALLOT)).toEqual({ round: 1, member: 'n1', incarnation: 7 });
});

test('a round is above whatever others showed', () => {
  expect(new BallotSource('n1', 1).next('a', ballotOf(41, 'n2')).round).toBe(42);
});

// Paxos Made Simple §2.5: no number is used twice, also once the register's earlier rounds are forgotten.
test('no ballot is handed out twice for one register, and they only rise, however little is remembered', async () => {
  const asks = fc.array(fc.tuple(fc.constantFrom('a', 'b', 'c', 'd', 'e'), fc.nat(20)), { maxLength: 200 });
  await fc.assert(
    fc.property(asks, fc.integer({ min: 1, max: 4 }), (names, rememberedMax) => {
      const rounds = new BallotSource('n1', 1, rememberedMax);
      const last = new Map<string, Ballot>();
      for (const [name, seen] of names) {
        const next = rounds.next(name, ballotOf(seen, 'n2'));
        expect(next.round).toBeGreaterThan(seen);
        expect(compareBallots(next, last.get(name) ?? NO_BALLOT)).toBeGreaterThan(0);
        last.set(name, next);
      }
    }),
  );
});

test('rounds are counted for each register, until one more register comes than is remembered', () => {
  const source = new BallotSource('n1', 1, 2);
  expect(['a', 'a', 'b', 'b', 'a', 'c'].map((name) => source.next(name, NO_BALLOT).round)).toEqual([1, 2, 1, 2, 3, 4]);
});

test('forgetting the rounds makes room for further registers', () => {
  const source = new BallotSource('n1', 1, 2);
  expect(['a', 'b', 'c', 'd'].map((name) => source.next(name, NO_BALLOT).round)).toEqual([1, 1, 2, 2]);
});

test('the first floor is of round 1', () => {
  expect(new BallotSource('n1', 1).nextFloor(NO_BALLOT)).toEqual(ballotOf(1));
});

test('each start has a higher incarnation, and so the ballots of no earlier one', () => {
  expect(nextIncarnation(7)).toBe(8);
});

test('no member has a ballot below the one that stands for no promise', () => {
  expect(compareBallots(NO_BALLOT, ballotOf(0, '-'))).toBeLessThan(0);
});
