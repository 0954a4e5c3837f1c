import { expect, test } from 'vitest';
import type { FloorReport } from '../../../../src/protocol/floor.ts';
import { ballotOf, state } from '../../../support/paxos.ts';
import { accept, prepare, settle, world } from './acceptor-world.ts';

const FLOOR = ballotOf(2, 'n2');

test('a floor is reported once it is on disk, with a journal that has all earlier votes', async () => {
  const { acceptor, store, disk, saves, send } = world();
  const reports: FloorReport[] = [];
  send(accept('a'));
  acceptor.raiseFloor('n2', FLOOR, (report) => reports.push(report));
  for (const commit of [1, 2]) {
    await settle();
    expect(reports).toEqual([]);
    store.commits = commit;
    saves[commit - 1]?.finish();
  }
  await settle();
  expect([reports, disk.get('_epoch.0.floor')]).toEqual([[{ floor: FLOOR, commit: 2 }], state('2/n2/1')]);
});

test('a floor rejects lower ballots from the next request on, also within its batch', async () => {
  const { acceptor, saves, replies, send, sendQuietly } = world();
  send(prepare('first'));
  acceptor.raiseFloor('n2', FLOOR, () => undefined);
  sendQuietly(accept('a'));
  for (const at of [0, 1]) {
    saves[at]?.finish();
    await settle();
  }
  expect(replies[1]).toEqual([{ type: 'rejected', name: 'a', ballot: ballotOf(1), promised: FLOOR }]);
});

test('a floor holds from the first request after a restart, and in later batches', async () => {
  const { disk, replies, send } = world();
  disk.set('_epoch.0.floor', state('2/n2/1'));
  for (const name of ['a', 'b']) {
    send(accept(name));
    await settle();
  }
  expect(replies.flat()).toMatchObject([{ type: 'rejected' }, { type: 'rejected' }]);
});

test('a reservation gives a register a state, even at a sealed acceptor', async () => {
  const { acceptor, saves } = world();
  await acceptor.seal();
  void acceptor.take([{ type: 'reserve', name: 'a', ballot: FLOOR }]);
  await settle();
  expect(saves[0]?.changes).toMatchObject([{ name: 'a', after: state('2/n2/1') }]);
});
