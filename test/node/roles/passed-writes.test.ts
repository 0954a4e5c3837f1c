import { describe, expect, test } from 'vitest';
import type { PeerMessage } from '../../../src/common/ports.ts';
import { settled } from '../../support/member/manual-clock.ts';
import { processOf } from '../../support/member/process.ts';
import { accepted, proposal } from '../../support/paxos.ts';
import { acceptedOf, fastAcceptOf, world } from './messenger-world.ts';

const DECISION = accepted('0/n1/3', 'v');
const WON = { outcome: 'won', decision: DECISION } as const;

function passOf(member: string, ...names: string[]): PeerMessage {
  return { type: 'pass', sender: processOf(member), writes: names.map((name) => ({ name, proposal: proposal('v') })) };
}

describe('the member that fast-proposes', () => {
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

  test('declines those that it has refused, and not those whose votes may still come', () => {
    const { receive, passed, answers } = world({ self: 'n1' });
    receive(passOf('n3', 'a', 'b'));
    passed.get('a')?.(WON);
    passed.get('b')?.({ outcome: 'refused', code: 429, error: 'Busy.' });
    receive(passOf('n3', 'slow'));
    passed.get('slow')?.({ outcome: 'unknown' });
    receive(passOf('n3', 'c'));
    passed.get('c')?.(undefined);
    receive(passOf('n3'));
    expect(repliesIn(answers)).toEqual([[decided('a')], [], [], []]);
  });

  test('declines all once it fast-proposes no more, and ignores a process that it has not admitted', () => {
    const { receive, passed, answers, regions } = world({ self: 'n1' });
    receive({ ...passOf('n3', 'a'), sender: processOf('n3', { session: 'other' }) });
    regions.isFastPath = false;
    receive(passOf('n3', 'b'));
    expect([passed.size, repliesIn(answers)]).toEqual([0, [[]]]);
  });

  test('sends its vote to the members that wait, once it is saved', async () => {
    const { receive, passed, messenger, jobs, asked, told, toldTo } = world({ self: 'n1' });
    const fastAccept = fastAcceptOf('a');
    const open = () =>
      messenger.askFastAccept(
        fastAccept,
        ['n2'],
        () => undefined,
        () => undefined,
      );
    receive(passOf('n3', 'a'));
    receive(passOf('n3', 'b'));
    passed.get('b')?.(WON);
    open()();
    await settled();
    expect([asked[0]?.message, told]).toMatchObject([{ awaited: [], forwarders: ['n3'] }, []]);
    jobs[0]?.respond(acceptedOf(fastAccept));
    const vote = {
      type: 'vote',
      sender: processOf('n1'),
      ballot: fastAccept.ballot,
      fastAccepted: { number: 1, refusals: [] },
    };
    expect([told, toldTo]).toEqual([[vote], ['n3']]);
    passed.get('a')?.(WON);
    open();
    expect(asked[1]?.message).toMatchObject({ awaited: ['n2'], forwarders: undefined });
  });
});

test('another member sends its vote to the forwarders but itself, and only in a cluster of more than three', () => {
  const recipientsAmong = (members: string[]) => {
    const { messenger, toldTo } = world({ members });
    messenger.shareVote(fastAcceptOf('a'), { number: 1, refusals: [] }, ['n2', 'n3']);
    return toldTo;
  };
  expect([recipientsAmong(['n1', 'n2', 'n3']), recipientsAmong(['n1', 'n2', 'n3', 'n4'])]).toEqual([[], ['n3']]);
});
