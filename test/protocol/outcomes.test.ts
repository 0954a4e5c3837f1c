import { expect, test } from 'vitest';
import { mayAnswerEmpty, mayJoin, onAnswer, startInquiry } from '../../src/protocol/reader.ts';
import { outcomeOf, outcomeOnTimeout } from '../../src/protocol/register.ts';
import { accepted, heldReply, proposal } from '../support/paxos.ts';

test('a write has won only if the decision has its operation id and its bytes', () => {
  const writes = [proposal('op', 'v'), proposal('op', 'w'), proposal('other', 'v')];
  expect(writes.map((one) => outcomeOf(one, accepted('1/n1/1', 'op', 'v')))).toEqual(['won', 'lost', 'lost']);
});

test('a write that timed out is refused only if it was never proposed', () => {
  expect([false, true].map(outcomeOnTimeout)).toEqual(['refused', 'unknown']);
});

test('a read is empty only by answers that were given after it began', () => {
  expect([false, true].map(mayJoin)).toEqual([true, false]);
  expect([mayAnswerEmpty(1, 2), mayAnswerEmpty(2, 2)]).toEqual([true, false]);
});

test('an answer about another register never counts for a read', () => {
  expect(() => onAnswer(startInquiry('other'), 'n2', heldReply(null))).toThrow('was counted for other');
});
