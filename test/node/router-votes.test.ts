import { describe, expect, test } from 'vitest';
import type { PeerMessage } from '../../src/common/ports.ts';
import { processOf } from '../support/member/process.ts';
import { ballotOf } from '../support/paxos.ts';
import { acceptedOf, fastAcceptOf, world } from './roles/messenger-world.ts';

const FIVE = ['n1', 'n2', 'n3', 'n4', 'n5'];

describe('a forwarder that a fast accept names', () => {
  const fastAccept = fastAcceptOf('a');
  const open = (...forwarders: string[]): PeerMessage => ({
    type: 'fast-accept',
    sender: processOf('n1'),
    fastAccept,
    awaited: [],
    forwarders,
  });
  const voteOf = (sender = processOf('n1')): PeerMessage => ({
    type: 'vote',
    sender,
    ballot: ballotOf(0, 'n1', 3),
    fastAccepted: { number: 1, refusals: [] },
  });

  test("knows the decision from its own saved vote and the fast proposer's, and still answers the fast proposer", () => {
    const { receive, jobs, learned, noted, answers, told } = world();
    receive(open('n2', 'n3'));
    receive(voteOf());
    expect(learned).toEqual([]);
    jobs[0]?.respond(acceptedOf(fastAccept));
    expect([learned, noted, told]).toEqual([['a'], [['a']], []]);
    expect(answers).toMatchObject([{ type: 'fast-accepted' }]);
  });

  test('counts no vote of a process that it has not admitted', () => {
    const { receive, jobs, learned } = world();
    receive(open('n2'));
    jobs[0]?.respond(acceptedOf(fastAccept));
    receive(voteOf(processOf('n1', { session: 'other' })));
    expect(learned).toEqual([]);
  });

  test('is the only one that counts', () => {
    const { receive, jobs, learned } = world();
    receive(open('n3'));
    jobs[0]?.respond(acceptedOf(fastAccept));
    receive(voteOf());
    expect(learned).toEqual([]);
  });

  test('gets the votes of all other members in a cluster of five', () => {
    const { receive, jobs, toldTo } = world({ members: FIVE });
    receive(open('n2', 'n4', 'n5'));
    jobs[0]?.respond(acceptedOf(fastAccept));
    expect(toldTo).toEqual(['n4', 'n5']);
  });
});
