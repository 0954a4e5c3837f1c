import { expect, test } from 'vitest';
import { settled } from '../../../support/member/manual-clock.ts';
import { state } from '../../../support/paxos.ts';
import { world } from './proposer-world.ts';

test('a member without a ballot for fast accepts starts a round without asking its store', async () => {
  const { proposer, task, fastPropose, loads, prepared } = world({ self: 'n2' });
  proposer.stopFastPath();
  await fastPropose(task('a'));
  expect([loads, prepared()]).toEqual([[], ['a']]);
});

test('a write that was queued for a fast accept takes both phases if the member has stopped fast accept', async () => {
  const { proposer, task, fastPropose, prepared, failures } = world();
  proposer.fastPropose(task('a'));
  proposer.stopFastPath();
  await fastPropose();
  expect([prepared(), failures]).toEqual([['a'], []]);
});

test('a batch in which nothing is left to propose sends nothing', async () => {
  const { proposer, task, fastPropose, stored, asked, rounds, failures } = world();
  stored.set('a', state('1/n2/1'));
  await fastPropose(task('a'));
  const gone = task('b');
  proposer.propose(gone);
  gone.isDone = true;
  await settled();
  expect([asked, rounds.length, failures]).toEqual([[], 1, []]);
});

test('the name of a fast accept is kept in memory only until the store has the own vote', async () => {
  const { task, fastPropose, choose, fastAccepted } = world();
  await fastPropose(task('a'));
  await choose();
  // This store never shows a vote, so only the memory could prevent a second fast accept.
  await fastPropose(task('a'));
  expect(fastAccepted()).toEqual([['a'], ['a']]);
});

test('a round ignores a reply about a register that is not in its batch, and reports no retired name', async () => {
  const { proposer, task, rounds, wentOn, events, failures } = world();
  proposer.propose(task('a'));
  await settled();
  rounds[0]?.reply('n2', { type: 'retired', name: 'other' }, { type: 'retired', name: 'a' });
  await settled();
  expect([wentOn, failures]).toEqual([[{ phase: 'retired', name: 'a' }], []]);
  expect(events).toEqual([{ type: 'proposed', isOpening: false, outcomes: [] }]);
});

test('a fast accept counts its votes however late, while no quorum answers a sentinel', async () => {
  const { task, fastPropose, choose, clock, answering, learned, wentOn } = world();
  answering.delete('n1');
  await fastPropose(task('a'));
  await clock.pass(20_000);
  await choose();
  expect([learned, wentOn]).toEqual([['a'], []]);
});

test('a round waits for a majority that is slow, and not for one that is down', async () => {
  const { proposer, task, clock, answering, messenger, wentOn } = world();
  answering.clear();
  proposer.propose(task('a'));
  await clock.pass(20_000);
  expect(wentOn).toEqual([]);
  messenger.hearsMajority = false;
  await clock.pass(200);
  expect(wentOn).toMatchObject([{ phase: 'preparing' }]);
});

test('phases that wait together share their sentinels', async () => {
  const { task, fastPropose, clock, answering, messenger } = world();
  answering.clear();
  await fastPropose(task('a'));
  await clock.pass(50);
  await fastPropose(task('b'));
  await clock.pass(2_000);
  expect(messenger.sentinels.sent).toBe(10);
});
