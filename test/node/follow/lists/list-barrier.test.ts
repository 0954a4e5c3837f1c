import { expect, test } from 'vitest';
import type { Follows } from '../../../../src/common/ports.ts';
import { DEFAULT_SETTINGS } from '../../../../src/common/settings.ts';
import { ListBarrier } from '../../../../src/node/follow/lists/list-barrier.ts';
import { ReadWindow } from '../../../../src/node/follow/read-window.ts';
import { GoneError } from '../../../../src/node/follow/source.ts';
import { NO_EPOCH } from '../../../../src/protocol/epochs.ts';
import { contextOf } from '../../../support/member/context.ts';
import { TestStore, VOTED } from '../../../support/member/test-store.ts';

const NO_MAJORITY = { type: 'no-majority' };
const passed = (...undecided: string[]) => ({ type: 'passed', undecided });

/** Member n1 of some members. Each peer that is up has a vote on a register of its own name. All reads find nothing. */
async function world(count: number, ...up: string[]) {
  const members = Array.from({ length: count }, (_, at) => `n${at + 1}`);
  const store = new TestStore('n1', members);
  const peers = up.map((member) => new TestStore(member, members));
  for (const peer of peers) await peer.put(VOTED, peer.identity.member);
  const { context, clock, failures } = contextOf({ members });
  const around = { epoch: 0, follows: [] as Follows[] };
  const barrier = new ListBarrier(
    { ...context, store },
    {
      epoch: () => around.epoch,
      up: () => new Map(peers.map((peer) => [peer.identity.member, { ...peer.credentials(), enrolled: true }])),
      sourceOf: ({ storeId }) =>
        peers.find(({ identity }) => identity.storeId === storeId)?.source ?? (() => Promise.reject(new GoneError())),
      take: store.take,
      read: (_, done) => done({ outcome: 'empty' }),
      window: new ReadWindow(context),
      follows: () => around.follows,
    },
  );
  return { store, peers, clock, around, barrier, failures, lifetime: context.lifetime };
}

test('a list waits for the journals of a majority, and gets the undecided names of all of them', async () => {
  expect(await (await world(5, 'n2')).barrier.wait()).toEqual(NO_MAJORITY);
  expect(await (await world(5, 'n2', 'n3')).barrier.wait()).toEqual(passed('n2', 'n3'));
});

test('a lone member is its own majority', async () => {
  expect(await (await world(1)).barrier.wait()).toEqual(passed());
});

test('the own journal does not count once it has a vote on the next epoch', async () => {
  const { store, barrier } = await world(3, 'n2');
  await store.put(VOTED, '_epoch.1');
  expect(await barrier.wait()).toEqual(NO_MAJORITY);
});

test.each([
  [['n2'], NO_MAJORITY],
  [['n2', 'n3'], passed('n2', 'n3')],
])('only the peers %j count if a damaged block hides that vote', async (up, result) => {
  const { store, barrier, failures } = await world(3, ...up);
  await store.put(VOTED, '_epoch.1');
  store.damageRegister('_epoch.1');
  expect([await barrier.wait(), failures]).toEqual([result, []]);
});

test('any other failure of the store stops the member', async () => {
  const { store, barrier, failures } = await world(3);
  const failure = new Error('The disk failed.');
  await store.put(VOTED, '_epoch.1');
  store.loadForCopy = () => Promise.reject(failure);
  expect([await barrier.wait(), failures]).toEqual([NO_MAJORITY, [failure]]);
});

test('a store that knows no epoch lists nothing, whoever answers it', async () => {
  const { store, peers, around, barrier } = await world(3, 'n2', 'n3');
  around.epoch = NO_EPOCH;
  for (const one of [store, ...peers]) one.moveToEpoch(NO_EPOCH);
  expect(await barrier.wait()).toEqual(NO_MAJORITY);
});

test('a journal is read once, and again from its start in another epoch or on another store', async () => {
  const { store, peers, around, barrier } = await world(3, 'n2');
  await barrier.wait();
  await barrier.wait();
  expect(peers[0]?.pagesPulled).toEqual([0]);
  around.epoch = 1;
  const replacement = new TestStore('n2');
  for (const one of [store, ...peers, replacement]) one.moveToEpoch(1);
  await barrier.wait();
  expect(peers[0]?.pagesPulled).toEqual([0, 0]);
  replacement.identity = { ...replacement.identity, storeId: 'new-disk' };
  await replacement.put(VOTED, 'other');
  peers[0] = replacement;
  expect(await barrier.wait()).toEqual(passed('other'));
});

test('the position in another journal skips nothing of this one', async () => {
  const { around, barrier } = await world(3, 'n2');
  around.follows = [{ storeId: 'disk-of-n3', commit: 9, undecided: [] }];
  expect(await barrier.wait()).toEqual(passed('n2'));
});

test('journals are read no further after a stop, or three timeouts after the last request', async () => {
  const stopped = await world(3, 'n2');
  stopped.lifetime.end();
  expect(await stopped.barrier.wait()).toEqual(NO_MAJORITY);
  const { peers, clock, barrier } = await world(3, 'n2');
  clock.step(60_000);
  expect(await barrier.wait()).toEqual(passed('n2'));
  for (const peer of peers) {
    await peer.put(VOTED, 'a', 'b');
    peer.onPull = ({ names }) => names === undefined && clock.step(3 * DEFAULT_SETTINGS.operationTimeoutMs);
  }
  expect([await barrier.wait(), peers[0]?.pagesPulled]).toEqual([NO_MAJORITY, [0, 1]]);
});
