import { headers, type Msg, type MsgHdrs } from 'nats';
import { describe, expect, test } from 'vitest';
import { problemWithName } from '../../../src/common/contract/names.ts';
import type { WriteResult } from '../../../src/common/contract/outcomes.ts';
import { replyHeaders } from '../../../src/node/nats/service/reply.ts';
import { opIdIn } from '../../../src/node/nats/service/request-op-id.ts';
import type { Ballot } from '../../../src/protocol/ballot.ts';

const textOf = (head: MsgHdrs) => Buffer.from((head as unknown as { encode(): Uint8Array }).encode()).toString();

const withDecision = (outcome: 'won' | 'lost', ballot: Ballot, opId: string): WriteResult => ({
  outcome,
  decision: { ballot, proposal: { opId, value: Buffer.from('x') } },
});

describe('the headers of a reply', () => {
  test('have the outcome, the ballot and the operation id of its own result, whatever was answered before', () => {
    for (const opId of ['o-1', 'o-2', 'o-1']) {
      for (let round = 0; round < 30; round += 1) {
        for (const [member, incarnation] of [['n1', 1] as const, ['n1', 2] as const, ['n2', 1] as const]) {
          const ballot = { round, member, incarnation };
          const said = `Register-Ballot: ${round}/${member}/${incarnation}\r\nRegister-Op-Id: ${opId}\r\n`;
          expect(textOf(replyHeaders(withDecision('won', ballot, opId), opId))).toBe(
            `NATS/1.0\r\nRegister-Outcome: won\r\n${said}\r\n`,
          );
          const lost = textOf(replyHeaders(withDecision('lost', ballot, opId), 'another'));
          expect(lost).toContain(`NATS/1.0\r\nRegister-Outcome: lost\r\n${said}Nats-Service-Error-Code: 409\r\n`);
        }
      }
    }
  });

  test('of a write that lost to its own operation id say that one id was used for two values', () => {
    const lost = withDecision('lost', { round: 0, member: 'n1', incarnation: 1 }, 'o');
    expect(textOf(replyHeaders(lost, 'o'))).toMatch(/Code: 422\r\nNats-Service-Error: [^\r]*the same operation id/);
    expect(textOf(replyHeaders(lost, 'O'))).toMatch(/Code: 409\r\n/);
    expect(textOf(replyHeaders(lost, undefined))).toMatch(/Code: 409\r\n/);
  });

  test('name the operation id of an unknown write, for each its own', () => {
    for (const opId of ['op-1', 'op-2']) {
      expect(textOf(replyHeaders({ outcome: 'unknown' }, opId))).toContain(`the operation id ${opId} to settle it`);
    }
  });

  test('are ASCII, and name any other character: some libraries drop all headers otherwise', () => {
    const error = problemWithName('zo\u00eb\u{1f600}') ?? '';
    const text = textOf(replyHeaders({ outcome: 'refused', code: 400, error }, undefined));
    expect(text).toMatch(/Nats-Service-Error: The name of the register is ill-formed: it has U\+00EB \(character 3\)/);
    expect(text).toMatch(/^[\r\n\x20-\x7e]*$/);
  });

  test('keep a sentence of several lines on one, without control characters', () => {
    const result: WriteResult = { outcome: 'refused', code: 400, error: 'One\r\n\r\nRegister-Outcome: \0won\u0085\n' };
    expect(textOf(replyHeaders(result, undefined)).split('\r\n')).toEqual([
      'NATS/1.0',
      'Register-Outcome: refused',
      'Nats-Service-Error-Code: 400',
      'Nats-Service-Error: One Register-Outcome:  won',
      '',
      '',
    ]);
  });
});

test('an operation id is found by way of the library where the bytes of the headers are not to be seen', () => {
  const head = headers();
  head.set('register-op-id', 'op-1');
  expect(opIdIn({ headers: head } as Msg)).toBe('op-1');
  expect(opIdIn({} as Msg)).toBeUndefined();
});
