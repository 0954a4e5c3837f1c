import { expect, test } from 'vitest';
import { KEPT_MAX, Tally } from '../../../src/cli/admin/verify/tally.ts';
import { type Answer, isKept, outcomeOf, verdictOn } from '../../../src/cli/admin/verify/verdict.ts';
import { digestOf } from '../../../src/common/formats/page-digest.ts';

const accepted = (value: string, round: number, opId = 'op') => ({
  ballot: { round, member: 'n1', incarnation: 1 },
  proposal: { opId, value: Buffer.from(value) },
});

/** Reads the states of n1, n2, n3 and an observer: `A` is decided, `a1` a vote in round 1, and `-` nothing. */
function answersOf(states: string): Answer[] {
  return states.split(' ').map(([letter = '', round = '1'], at) => {
    const value = letter.toLowerCase();
    const held = letter === '-' ? undefined : { accepted: accepted(value, Number(round)), decided: letter !== value };
    return { member: `n${at + 1}`, observes: at === 3, held };
  });
}

test.each([
  ['a lost flag, and another ballot, are no finding', 'A a2 -', undefined, ['n3']],
  ['a vote that all voters share is no finding', 'a1 a2 a3 -', undefined, []],
  ['a quorum at one ballot is a decision', 'A b2 b2', 'differences', []],
  ['a majority at two ballots is none', 'A b2 b3', 'contradicted', ['n2', 'n3']],
  ['a majority of round 0 without the home is none', 'A b0 b0', 'contradicted', ['n2', 'n3']],
  ['a majority of round 0 with the home is one', 'b0 b0 A', 'differences', []],
  ['the decision of an observer counts', 'A A A B', 'differences', []],
  ['an observer is no part of a quorum', '- - a1 a1', 'undecided', []],
  ['a register that nobody holds is no finding', '- - -', undefined, []],
  ['a member with either of two decisions lacks nothing', 'A B -', 'differences', ['n3']],
  ['a vote of a minority is reported', '- a1 -', 'undecided', []],
  ['votes for several proposals are reported', 'a1 b2 c3', 'undecided', []],
])('%s', (_, states, finding, lacking) => {
  expect(verdictOn(answersOf(states), 3)).toMatchObject({ finding, lacking });
});

test.each([
  ['A a2 -', 'yes'],
  ['A A', 'yes'],
  ['- - A', 'no'],
  ['- - - A', 'no'],
  ['A - - A', 'no'],
  ['A b2 c3', 'no'],
  ['- -', 'no'],
  ['A -', 'unknown'],
  ['A', 'unknown'],
])('with the answers "%s" of three members, whether they have kept a decision is: %s', (states, answer) => {
  expect(isKept(accepted('a', 1).proposal, answersOf(states), 3)).toBe(answer);
});

test.each([
  [0, 0, 0, 'agree'],
  [0, 0, 1, 'incomplete'],
  [1, 0, 1, 'differ'],
  [0, 1, 1, 'differ'],
])('%i differences, %i lost decisions and %i silent stores give "%s"', (differences, lost, notCompared, outcome) => {
  expect(outcomeOf({ differences, lost, notCompared })).toBe(outcome);
});

test('a digest depends on names, operation ids and values, and not on ballots or flags', async () => {
  const of = (name: string, opId: string, value: string, round = 1, decided = true) =>
    digestOf([{ name, accepted: accepted(value, round, opId), decided }]);
  const digest = await of('ab', 'cd', 'ef');
  expect(await of('ab', 'cd', 'ef', 2, false)).toBe(digest);
  const others = [of('ax', 'cd', 'ef'), of('ab', 'cx', 'ef'), of('ab', 'cd', 'ex'), of('a', 'bcd', 'ef')];
  expect(await Promise.all([...others, of('ab', 'c', 'def')])).not.toContain(digest);
});

test('a tally counts a register once, exactly up to its bound, and estimates beyond it', () => {
  const tally = new Tally<null>();
  const add = (count: number) => {
    for (let at = 0; at < count; at += 1) tally.add(`orders.${at}`, null);
  };
  add(100);
  add(KEPT_MAX);
  expect(tally.count).toEqual({ count: KEPT_MAX, isEstimate: false });
  add(3 * KEPT_MAX);
  expect(tally.count.isEstimate).toBe(true);
  expect(Math.abs(tally.count.count / (3 * KEPT_MAX) - 1)).toBeLessThan(0.02);
  expect(tally.items.length).toBeLessThanOrEqual(KEPT_MAX);
});
