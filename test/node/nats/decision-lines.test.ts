import { expect, test } from 'vitest';
import { decisionLines } from '../../../src/node/nats/service/reply.ts';

test('the headers of a decision keep nothing of the one before', () => {
  const linesOf = (incarnation: number, opId: string, outcome?: string) =>
    decisionLines(
      { ballot: { round: 0, member: 'n1', incarnation }, proposal: { opId, value: new Uint8Array() } },
      outcome,
    );
  expect(linesOf(1, 'a', 'won')).toBe('Register-Outcome: won\r\nRegister-Ballot: 0/n1/1\r\nRegister-Op-Id: a\r\n');
  expect(linesOf(1, 'b', 'won')).toBe('Register-Outcome: won\r\nRegister-Ballot: 0/n1/1\r\nRegister-Op-Id: b\r\n');
  expect(linesOf(1, 'b', 'lost')).toBe('Register-Outcome: lost\r\nRegister-Ballot: 0/n1/1\r\nRegister-Op-Id: b\r\n');
  expect(linesOf(1, 'b')).toBe('Register-Ballot: 0/n1/1\r\nRegister-Op-Id: b\r\n');
  expect(linesOf(2, 'b')).toBe('Register-Ballot: 0/n1/2\r\nRegister-Op-Id: b\r\n');
});
