import { describe, expect, test } from 'vitest';
import type { Decide, FastAccept, Reply } from '../../../src/protocol/messages.ts';
import { settled } from '../../support/member/manual-clock.ts';
import { processOf } from '../../support/member/process.ts';
import { ballotOf, proposal } from '../../support/paxos.ts';
import { fastAcceptOf, world } from './messenger-world.ts';

const DECISION = { ballot: ballotOf(1, 'n1', 3), proposal: proposal('v') };
const DECIDES: readonly Decide[] = [{ type: 'decide', name: 'r', decision: DECISION }];
const HELD: Reply = { type: 'held', name: 'r', accepted: null };
const ACCEPTED: Reply = { type: 'accepted', name: 'r', ballot: ballotOf(0, 'n1', 3) };

/** The home fast-proposes; returns who has answered, how often its own vote was saved, and how to stop listening. */
function fastAccept({ messenger }: ReturnType<typeof world>, fastAccepted: FastAccept) {
  const heard: string[] = [];
  const saves: string[] = [];
  const stop = messenger.askFastAccept(
    fastAccepted,
    [],
    (from) => heard.push(from),
    () => saves.push('saved'),
  );
  return { heard, saves, stop };
}

describe('a question', () => {
  test('goes out once for all the others, and to the own acceptor, and each is heard', () => {
    const { messenger, asked, jobs, events } = world();
    const heard: string[] = [];
    messenger.ask([{ type: 'query', name: 'r' }], (from) => heard.push(from));
    expect(asked.map(({ to, message }) => [to, message.type])).toEqual([[undefined, 'requests']]);
    for (const member of ['n1', 'n3']) {
      asked[0]?.answer({ type: 'replies', sender: processOf(member), replies: [HELD] });
    }
    jobs[0]?.respond([HELD]);
    expect(heard).toEqual(['n1', 'n3', 'n2']);
    expect(events).toContainEqual({ type: 'asked', requests: [{ type: 'query', name: 'r' }] });
  });

  test('is heard of no more by whoever wants no more answers, of the others nor of the own acceptor', () => {
    const { messenger, asked, jobs } = world();
    const heard: string[] = [];
    const stop = messenger.ask([{ type: 'query', name: 'r' }], (from) => heard.push(from));
    stop();
    jobs[0]?.respond([HELD]);
    expect(heard).toEqual([]);
    expect(asked.map(({ isStopped }) => isStopped)).toEqual([true]);
  });
});

describe('a fast accept', () => {
  test('leaves before the own vote is saved, which counts once it is', async () => {
    const home = world({ self: 'n1' });
    const { heard, saves } = fastAccept(home, fastAcceptOf('r'));
    expect(home.asked.map(({ to, message }) => [to, message.type])).toEqual([[undefined, 'fast-accept']]);
    expect([heard, saves]).toEqual([[], []]);
    await settled();
    home.jobs[0]?.respond([ACCEPTED]);
    expect([heard, saves]).toEqual([['n1'], ['saved']]);
  });

  test('has the own refusal heard like that of another', async () => {
    const home = world({ self: 'n1' });
    const heard: unknown[] = [];
    home.messenger.askFastAccept(
      fastAcceptOf('r'),
      [],
      (from, { refusals }) => heard.push([from, refusals.map(({ name }) => name)]),
      () => undefined,
    );
    const refusal: Reply = { type: 'rejected', name: 'r', ballot: ballotOf(0, 'n1', 3), promised: ballotOf(1, 'n2') };
    await settled();
    home.jobs[0]?.respond([refusal]);
    home.asked[0]?.answer({
      type: 'fast-accepted',
      sender: processOf('n3'),
      fastAccepted: { number: 1, refusals: [refusal] },
    });
    expect(heard).toEqual([
      ['n1', ['r']],
      ['n3', ['r']],
    ]);
  });

  test('is heard of no more by whoever wants no more answers, while its save is noted all the same', async () => {
    const home = world({ self: 'n1' });
    const { heard, saves, stop } = fastAccept(home, fastAcceptOf('r'));
    stop();
    await settled();
    home.jobs[0]?.respond([ACCEPTED]);
    expect([heard, saves]).toEqual([[], ['saved']]);
    expect(home.asked.map(({ isStopped }) => isStopped)).toEqual([true]);
  });

  test('of news alone is told to the others, and not asked of anybody', () => {
    const { messenger, told, asked, jobs } = world({ self: 'n1' });
    messenger.sendChosenNotice({ ...fastAcceptOf(), chosen: [1] });
    expect(told).toMatchObject([{ type: 'fast-accept', sender: processOf('n1'), fastAccept: { chosen: [1] } }]);
    expect([asked, jobs]).toEqual([[], []]);
  });
});

describe('decisions', () => {
  test('are told to the others, and to the own acceptor', () => {
    const { messenger, told, jobs } = world();
    messenger.broadcastDecided(DECIDES);
    expect(told).toEqual([{ type: 'requests', sender: processOf('n2'), requests: DECIDES }]);
    expect(jobs.map(({ requests }) => requests)).toEqual([DECIDES]);
  });

  test('that are only to be noted go to the own acceptor alone', () => {
    const { messenger, told, jobs } = world();
    messenger.recordDecided(DECIDES);
    expect(told).toEqual([]);
    expect(jobs.map(({ requests }) => requests)).toEqual([DECIDES]);
  });
});

test('only the answer "fast-accepted" of an admitted process is a vote on a fast accept', () => {
  const made = world({ self: 'n1' });
  const { heard } = fastAccept(made, fastAcceptOf('r'));
  const fastAccepted = { number: 1, refusals: [] };
  made.asked[0]?.answer({ type: 'fast-accepted', sender: processOf('n2', { session: 'not-admitted' }), fastAccepted });
  made.asked[0]?.answer({ type: 'replies', sender: processOf('n2'), replies: [ACCEPTED] });
  made.asked[0]?.answer({ type: 'fast-accepted', sender: processOf('n3'), fastAccepted });
  expect(heard).toEqual(['n3']);
});
