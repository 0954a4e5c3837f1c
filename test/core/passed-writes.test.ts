import { describe, expect, test } from 'vitest';
import type { PeerMessage } from '../../src/ports.ts';
import type { Opening, Reply } from '../../src/protocol/messages.ts';
import { settled } from '../support/member/manual-clock.ts';
import { processOf } from '../support/member/process.ts';
import { accepted, ballotOf, proposal } from '../support/paxos.ts';
import { openingOf, world } from './messenger-world.ts';

const DECISION = accepted('0/n1/3', 'v');
const WON = { outcome: 'won', decision: DECISION } as const;
const FIVE = ['n1', 'n2', 'n3', 'n4', 'n5'];

function passOf(member: string, ...names: string[]): PeerMessage {
  return { type: 'pass', sender: processOf(member), writes: names.map((name) => ({ name, proposal: proposal('v') })) };
}

function acceptedOf({ ballot, writes }: Opening): Reply[] {
  return writes.map(({ name }) => ({ type: 'accepted', name, ballot }));
}

describe('the member that opens', () => {
  const repliesIn = (answers: readonly PeerMessage[]) => answers.map((one) => one.type === 'replies' && one.replies);
  const decided = (name: string) => ({ type: 'decided', name, decision: DECISION });

  test('answers passed writes with their decisions, once all are over', () => {
    const { receive, passed, answers } = world({ self: 'n1' });
    receive(passOf('n3', 'a', 'b'));
    passed.get('a')?.(WON);
    expect(answers).toEqual([]);
    passed.get('b')?.({ ...WON, outcome: 'lost' });
    expect(repliesIn(answers)).toEqual([[decided('a'), decided('b')]]);
  });

  test('does not send back a value that it has just got chosen', () => {
    const { receive, passed, answers } = world({ self: 'n1' });
    const write = { name: 'a', proposal: DECISION.proposal };
    receive({ type: 'pass', sender: processOf('n3'), writes: [write] });
    passed.get('a')?.(WON);
    expect(answers).toEqual([]);
  });

  test('declines those that it has not decided', () => {
    const { receive, passed, answers } = world({ self: 'n1' });
    receive(passOf('n3', 'a', 'b'));
    passed.get('a')?.(WON);
    passed.get('b')?.({ outcome: 'unknown' });
    receive(passOf('n3', 'c'));
    passed.get('c')?.(undefined);
    receive(passOf('n3'));
    expect(repliesIn(answers)).toEqual([[decided('a')], [], [], []]);
  });

  test('declines all once it opens no more, and ignores a process that it has not admitted', () => {
    const { receive, passed, answers, regions } = world({ self: 'n1' });
    receive({ ...passOf('n3', 'a'), sender: processOf('n3', { session: 'other' }) });
    regions.isOpening = false;
    receive(passOf('n3', 'b'));
    expect([passed.size, repliesIn(answers)]).toEqual([0, [[]]]);
  });

  test('sends its vote to the members that wait, once it is saved', async () => {
    const { receive, passed, messenger, jobs, asked, told, toldTo } = world({ self: 'n1' });
    const opening = openingOf('a');
    const open = () =>
      messenger.askOpening(
        opening,
        ['n2'],
        () => undefined,
        () => undefined,
      );
    receive(passOf('n3', 'a'));
    receive(passOf('n3', 'b'));
    passed.get('b')?.(WON);
    open()();
    await settled();
    expect([asked[0]?.message, told]).toMatchObject([{ awaited: [], passers: ['n3'] }, []]);
    jobs[0]?.respond(acceptedOf(opening));
    const vote = { type: 'vote', sender: processOf('n1'), ballot: opening.ballot, opened: { number: 1, refusals: [] } };
    expect([told, toldTo]).toEqual([[vote], ['n3']]);
    passed.get('a')?.(WON);
    open();
    expect(asked[1]?.message).toMatchObject({ awaited: ['n2'], passers: undefined });
  });
});

describe('a passer that an opening names', () => {
  const opening = openingOf('a');
  const open = (...passers: string[]): PeerMessage => ({
    type: 'open',
    sender: processOf('n1'),
    opening,
    awaited: [],
    passers,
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
