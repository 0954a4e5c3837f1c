import { describe, expect, test } from 'vitest';
import { DEFAULT_SETTINGS } from '../../../../src/common/settings.ts';
import { Task } from '../../../../src/node/roles/proposer/task.ts';
import { type RegisterState, UNTOUCHED } from '../../../../src/protocol/register.ts';
import { settled } from '../../../support/member/manual-clock.ts';
import { ballotOf, proposal } from '../../../support/paxos.ts';
import { world } from './proposer-world.ts';

const { newsDelayMs, phaseTimeoutMs } = DEFAULT_SETTINGS;
const PROMISED: RegisterState = { ...UNTOUCHED, promised: ballotOf(3, 'n2') };

describe('a register is fast-proposed once in a life', () => {
  test('a second write of it, while the own vote on the first is not saved, goes on in rounds', async () => {
    const { task, fastPropose, fastAccepted, prepared } = world();
    const first = task('a', 'v');
    await fastPropose(first);
    first.isDone = true;
    await fastPropose(task('a', 'w'));
    expect([fastAccepted(), prepared()]).toEqual([[['a']], ['a']]);
  });

  test('nor is it where the store was asked before that vote was saved, and answers after', async () => {
    const { proposer, task, fastPropose, fastAccepted, asked, loads, prepared } = world();
    const first = task('a', 'v');
    await fastPropose(first);
    first.isDone = true;
    proposer.fastPropose(task('a', 'w'));
    await settled();
    asked[0]?.save();
    loads[1]?.finish();
    await settled();
    expect([fastAccepted(), prepared()]).toEqual([[['a']], ['a']]);
  });

  test('nor once it was given up: a vote that is late may still come', async () => {
    const { task, fastPropose, fastAccepted, clock, wentOn } = world();
    const first = task('a', 'v');
    await fastPropose(first);
    await clock.pass(phaseTimeoutMs);
    expect(wentOn).toMatchObject([{ phase: 'beaten', name: 'a' }]);
    first.isDone = true;
    await fastPropose(task('a', 'w'));
    expect(fastAccepted()).toEqual([['a']]);
  });

  test('a name that the own store knows, be it by a promise, goes on in rounds; the others of its batch are fast-proposed', async () => {
    const { task, fastPropose, fastAccepted, stored, prepared } = world();
    stored.set('a', PROMISED);
    await fastPropose(task('a', 'v'), task('b', 'w'));
    expect([fastAccepted(), prepared()]).toEqual([[['b']], ['a']]);
  });

  test('one that the own store knows to be decided is learned from there, and nobody is asked', async () => {
    const { task, fastPropose, fastAccepted, stored, learned, prepared } = world();
    stored.set('a', { ...UNTOUCHED, accepted: { ballot: ballotOf(0, 'n1'), proposal: proposal('v') }, decided: true });
    await fastPropose(task('a', 'w'));
    expect([learned, fastAccepted(), prepared()]).toEqual([['a'], [], []]);
  });

  test('a task that nobody waits for any more, once the store has answered, is not fast-proposed', async () => {
    const { proposer, task, loads, fastAccepted } = world();
    const gone = task('a', 'v');
    proposer.fastPropose(gone);
    await settled();
    gone.isDone = true;
    loads[0]?.finish();
    await settled();
    expect(fastAccepted()).toEqual([]);
  });

  test('a task of readers alone has nothing to fast-propose: it goes on in rounds', async () => {
    const { fastPropose, fastAccepted, prepared } = world();
    const readers = new Task('a', {
      onUndecided: () => undefined,
      onProposed: () => undefined,
      onDone: () => undefined,
    });
    readers.waiters.add({ task: readers, proposal: null, joinedAt: 0, settle: () => undefined });
    await fastPropose(readers);
    expect([fastAccepted(), prepared()]).toEqual([[], ['a']]);
  });
});

test('the own learner hears of a fast accept once it is chosen', async () => {
  const { task, fastPropose, choose, asked, chosen } = world();
  await fastPropose(task('a'));
  expect(chosen).toEqual([]);
  await choose();
  expect(chosen).toEqual([asked[0]?.fastAccept]);
});

test('what is fast-proposed may have been started from then on', async () => {
  const { task, fastPropose } = world();
  const one = task('a');
  expect(one.isProposed).toBe(false);
  await fastPropose(one);
  expect(one.isProposed).toBe(true);
});

test('a task whose next writer has a larger value than its message has room for leaves in the next fast accept', async () => {
  const { proposer, task, fastPropose, fastAccepted, loads } = world({ batchBytesMax: 600 });
  const changing = task('b', 'w', 'x'.repeat(300));
  proposer.fastPropose(task('a', 'v'));
  proposer.fastPropose(changing);
  await settled();
  for (const waiter of changing.waiters) {
    changing.waiters.delete(waiter);
    break;
  }
  loads[0]?.finish();
  await settled();
  expect(fastAccepted()).toEqual([['a']]);
  await fastPropose();
  expect(fastAccepted()).toEqual([['a'], ['b']]);
});

test('where the store fails nothing is fast-proposed, and the member hears of it', async () => {
  const { proposer, task, loads, fastAccepted, failures } = world();
  proposer.fastPropose(task('a', 'v'));
  await settled();
  const broken = new Error('the disk is gone');
  loads[0]?.fail(broken);
  await settled();
  expect([fastAccepted(), failures]).toEqual([[], [broken]]);
});

describe('the answers to a fast accept', () => {
  test('are waited for until a majority with the home in it has accepted: the whole batch is chosen', async () => {
    const { task, fastPropose, asked, learned, events } = world();
    await fastPropose(task('a'), task('b'));
    asked[0]?.hear('n2');
    asked[0]?.hear('n3');
    await settled();
    expect(learned).toEqual([]);
    asked[0]?.hear('n1');
    await settled();
    expect(learned).toEqual(['a', 'b']);
    expect(events.flatMap((event) => (event.type === 'decided' ? [event.name] : []))).toEqual(['a', 'b']);
    expect(asked[0]?.isStopped).toBe(true);
  });

  test('without the own vote in time have got nothing chosen, whoever else accepted', async () => {
    const { task, fastPropose, asked, clock, learned, wentOn } = world();
    await fastPropose(task('a'));
    for (const member of ['n2', 'n3']) asked[0]?.hear(member);
    await clock.pass(phaseTimeoutMs - 1);
    expect(wentOn).toEqual([]);
    await clock.pass(1);
    expect([learned, wentOn]).toMatchObject([[], [{ phase: 'beaten', name: 'a' }]]);
  });

  test('that refuse one write leave the others alone, and say above which ballot to go on', async () => {
    const { task, fastPropose, asked, learned, told, wentOn } = world();
    await fastPropose(task('a'), task('b'));
    asked[0]?.hear('n1');
    asked[0]?.hear('n2', [{ type: 'rejected', name: 'a', ballot: ballotOf(0, 'n1'), promised: ballotOf(2, 'n3') }]);
    await settled();
    expect(wentOn).toMatchObject([{ phase: 'beaten', name: 'a', highest: ballotOf(2, 'n3') }]);
    // By a number the others would take the first for chosen too.
    expect([learned, told]).toEqual([['b'], ['b']]);
  });

  test('that come twice, or to another fast accept, count for nothing', async () => {
    const { task, fastPropose, asked, learned } = world();
    await fastPropose(task('a'));
    asked[0]?.hear('n1');
    asked[0]?.hear('n1');
    asked[0]?.hear('n2', [], 2);
    await settled();
    expect(learned).toEqual([]);
  });

  test('that tell a decision are learned, noted by the own acceptor, and no news', async () => {
    const { task, fastPropose, asked, news, clock, learned, noted, told } = world();
    await fastPropose(task('a', 'v'));
    const decision = { ballot: ballotOf(3, 'n2'), proposal: proposal('x') };
    asked[0]?.hear('n1');
    asked[0]?.hear('n2', [{ type: 'decided', name: 'a', decision }]);
    await clock.pass(2 * newsDelayMs);
    expect([learned, noted, told, news]).toEqual([['a'], ['a'], [], []]);
  });
});

describe('news of what was chosen', () => {
  test('goes out with the next fast accept', async () => {
    const { task, fastPropose, choose, asked, news, clock, told } = world();
    await fastPropose(task('a', 'v'));
    await choose();
    await fastPropose(task('b', 'v'));
    expect(asked[1]?.fastAccept.chosen).toEqual([1]);
    await clock.pass(newsDelayMs);
    expect([news, told]).toEqual([[], []]);
  });

  test('goes out by itself when no fast accept comes by in time', async () => {
    const { task, fastPropose, choose, news, clock, asked } = world();
    await fastPropose(task('a', 'v'));
    await choose();
    await clock.pass(newsDelayMs - 1);
    expect(news).toEqual([]);
    await clock.pass(1);
    expect(news).toEqual([[1]]);
    await fastPropose(task('b', 'v'));
    expect(asked[1]?.fastAccept).toMatchObject({ number: 2, chosen: [] });
  });

  test('waits its time from the first that was not told yet: neither longer for a later one, nor less', async () => {
    const { task, fastPropose, asked, news, clock } = world();
    const chooseOne = async (at: number) => {
      for (const member of ['n1', 'n2']) asked[at]?.hear(member);
      await settled();
    };
    await fastPropose(task('a'));
    await fastPropose(task('b'));
    await chooseOne(0);
    await clock.pass(newsDelayMs / 2);
    await chooseOne(1);
    await clock.pass(newsDelayMs / 2);
    expect(news).toEqual([[1, 2]]);
    await fastPropose(task('c'));
    await chooseOne(2);
    await clock.pass(newsDelayMs / 2);
    // It carries the news of the third, so the timer of that one is of no use any more.
    await fastPropose(task('d'));
    await chooseOne(3);
    await clock.pass(newsDelayMs / 2);
    expect(news).toHaveLength(1);
    await clock.pass(newsDelayMs / 2);
    expect(news).toEqual([[1, 2], [4]]);
  });

  test('is not told after a stop', async () => {
    const { proposer, task, fastPropose, choose, news, clock } = world();
    await fastPropose(task('a', 'v'));
    await choose();
    proposer.stop();
    await clock.pass(1_000);
    expect(news).toEqual([]);
  });
});

describe('a fast accept asks to answer at once', () => {
  test('everyone, at first; then those who made a quorum with the home the last time', async () => {
    const { task, fastPropose, asked } = world();
    await fastPropose(task('a', 'v'));
    for (const from of ['n1', 'n3']) asked[0]?.hear(from);
    await fastPropose(task('b', 'v'));
    asked[1]?.hear('n2');
    asked[1]?.hear('n1');
    await fastPropose(task('c', 'v'));
    expect(asked.map(({ awaited }) => awaited)).toEqual([[], ['n3'], ['n2']]);
  });

  test('everyone again after one that no quorum answered in time', async () => {
    const { task, fastPropose, asked, clock } = world();
    await fastPropose(task('a', 'v'));
    for (const from of ['n1', 'n3']) asked[0]?.hear(from);
    await fastPropose(task('b', 'v'));
    asked[1]?.hear('n1');
    await clock.pass(phaseTimeoutMs);
    await fastPropose(task('c', 'v'));
    expect(asked.map(({ awaited }) => awaited)).toEqual([[], ['n3'], []]);
  });
});
