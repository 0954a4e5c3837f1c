import { expect, test } from 'vitest';
import { DamagedBlockError } from '../../../../src/common/contract/damaged-block.ts';
import { encodeChoice } from '../../../../src/common/formats/epoch.ts';
import { StateTransfer } from '../../../../src/node/cluster/change/state-transfer.ts';
import { GoneError } from '../../../../src/node/follow/source.ts';
import type { Choice } from '../../../../src/protocol/epochs.ts';
import { RULES } from '../../../../src/protocol/rules.ts';
import { DECIDED, decidedWith, PROMISED, TestStore, VOTED } from '../../../support/member/test-store.ts';
import { accepted, state } from '../../../support/paxos.ts';

/** The sealed store n1, which copies from n2 in epoch 2. */
function world() {
  const [store, peer] = [new TestStore('n1'), new TestStore('n2')];
  const donor = () => ({ ...peer.replica, commit: peer.commits, epoch: { number: 2, replicas: [peer.replica] } });
  const begin = () => new StateTransfer({ store, rules: RULES }, store, donor(), peer.source);
  const copy = async (transfer = begin()) => {
    while (!(await transfer.step()));
  };
  return { store, peer, donor, begin, copy };
}

test("a copy ends with the donor's decisions and votes, and with none of the own votes", async () => {
  const { store, peer, copy } = world();
  const other = state('2/n2/1', accepted('2/n2/1', 'w'));
  await store.put(VOTED, 'dropped', 'replaced');
  await peer.put(other, 'replaced', 'voted');
  await peer.put(DECIDED, 'decided');
  await copy();
  expect(store.states).toEqual({ dropped: PROMISED, replaced: other, voted: other, decided: DECIDED });
});

test('every own vote is replaced, however many there are and wherever the donor fails', async () => {
  const { store, peer, begin, copy } = world();
  const names = Array.from({ length: 600 }, (_, at) => `r${at}`);
  await store.put(VOTED, ...names);
  const transfer = begin();
  peer.onPull = () => peer.pulls.length === 2 && Promise.reject(new GoneError('n2'));
  await expect(copy(transfer)).rejects.toThrow(GoneError);
  await copy(transfer);
  expect(await store.listUndecided()).toEqual([]);
  expect(peer.pulls.map(({ names }) => names?.length)).toEqual([256, 256, 256, 88]);
});

test('every vote of the donor is adopted, however many there are', async () => {
  const { store, peer, copy } = world();
  const names = Array.from({ length: 300 }, (_, at) => `r${at}`);
  await peer.save(names.map((name) => ({ name, before: PROMISED, after: VOTED })));
  await copy();
  expect(await store.listUndecided()).toEqual(names);
  expect(peer.pulls.flatMap(({ names }) => names?.length ?? [])).toEqual([256, 44]);
});

test('a copy leaves alone what is decided here, retired here, or about epochs', async () => {
  const { store, peer, copy } = world();
  await store.retire('retired');
  await store.put(DECIDED, 'decided');
  await store.put(VOTED, '_epoch.1');
  await peer.put(DECIDED, 'decided', 'retired');
  await copy();
  expect(peer.pulls.flatMap(({ names = [] }) => names)).toEqual([]);
  expect(store.states['_epoch.1']).toEqual(VOTED);
});

test('a new copy skips what an earlier one has followed, and still adopts the votes in that part', async () => {
  const { store, peer, begin, copy } = world();
  await peer.put(VOTED, 'a', 'b');
  await begin().step();
  await copy();
  expect([peer.pagesPulled, store.states]).toEqual([[0, 1], { a: VOTED, b: VOTED }]);
});

test('a copy belongs to one store in one epoch', () => {
  const { donor, begin } = world();
  const others = [{ storeId: 'other' }, { epoch: { number: 3, replicas: [] } }, { commit: 9 }];
  expect(others.map((other) => begin().isFrom({ ...donor(), ...other }))).toEqual([false, false, true]);
});

test('the choice of the epoch counts only if the donor knows it to be decided', async () => {
  const { peer, donor, begin } = world();
  const choice: Choice = { ...donor().epoch, seals: ['disk-of-n2'], transferredState: [], journals: [] };
  const decided = decidedWith(encodeChoice(choice));
  expect(await begin().choice()).toBeUndefined();
  await peer.put({ ...decided, decided: false }, '_epoch.2');
  expect(await begin().choice()).toBeUndefined();
  await peer.put(decided, '_epoch.2');
  expect(await begin().choice()).toEqual(choice);
});

test('a copy never gets past a register in a damaged block of this store', async () => {
  const { store, peer, begin, copy } = world();
  await peer.put(DECIDED, 'first', 'old', 'last');
  const transfer = begin();
  await transfer.step();
  store.damageRegister('old');
  for (const _ of [1, 2]) await expect(copy(transfer)).rejects.toThrow(DamagedBlockError);
  expect([transfer.commitsLeft, store.states]).toEqual([2, { first: DECIDED }]);
});
