import { describe, expect, test } from 'vitest';
import type { PeerMessage } from '../../src/common/ports.ts';
import { processOf } from '../support/member/process.ts';
import { ballotOf } from '../support/paxos.ts';
import { acceptedOf, openingOf, world } from './roles/messenger-world.ts';

const FIVE = ['n1', 'n2', 'n3', 'n4', 'n5'];

describe('a forwarder that an opening names', () => {
  const opening = openingOf('a');
  const open = (...forwarders: string[]): PeerMessage => ({
    type: 'open',
    sender: processOf('n1'),
    opening,
    awaited: [],
    forwarders,
  });
  const voteOf = (sender = processOf('n1')): PeerMessage => ({
    type: 'vote',
    sender,
    ballot: ballotOf(0, 'n1', 3),
    opened: { number: 1, refusals: [] },
  });

  test("knows the decision from its own saved vote and the opener's, and still answers the opener", () => {
    const { receive, jobs, learned, noted, answers, told } = world();
    receive(open('n2', 'n3'));
    receive(voteOf());
    expect(learned).toEqual([]);
    jobs[0]?.respond(acceptedOf(opening));
    expect([learned, noted, told]).toEqual([['a'], [['a']], []]);
    expect(answers).toMatchObject([{ type: 'opened' }]);
  });

  test('counts no vote of a process that it has not admitted', () => {
    const { receive, jobs, learned } = world();
    receive(open('n2'));
    jobs[0]?.respond(acceptedOf(opening));
    receive(voteOf(processOf('n1', { session: 'other' })));
    expect(learned).toEqual([]);
  });

  test('is the only one that counts', () => {
    const { receive, jobs, learned } = world();
    receive(open('n3'));
    jobs[0]?.respond(acceptedOf(opening));
    receive(voteOf());
    expect(learned).toEqual([]);
  });

  test('gets the votes of all other members in a cluster of five', () => {
    const { receive, jobs, toldTo } = world({ members: FIVE });
    receive(open('n2', 'n4', 'n5'));
    jobs[0]?.respond(acceptedOf(opening));
    expect(toldTo).toEqual(['n4', 'n5']);
  });
});
