import { describe, expect, test, vi } from 'vitest';
import type { Adopt } from '../../../../src/protocol/epochs.ts';
import { accepted, state } from '../../../support/paxos.ts';
import { accept, decide, prepare, settle, world } from './acceptor-world.ts';

describe('a seal', () => {
  test('reaches the disk after the earlier votes, and only once', async () => {
    const { acceptor, store, saves, send } = world();
    const seal = vi.spyOn(store, 'seal');
    send(accept('a'));
    const sealing = [acceptor.seal(), acceptor.seal()];
    await settle();
    expect(seal).not.toHaveBeenCalled();
    saves[0]?.finish();
    await Promise.all(sealing);
    expect(seal).toHaveBeenCalledOnce();
  });

  test('is not saved again after a restart', async () => {
    const { acceptor, store } = world();
    store.isSealed = true;
    const seal = vi.spyOn(store, 'seal');
    await acceptor.seal();
    expect(seal).not.toHaveBeenCalled();
  });

  test('ends the votes before it is on disk', async () => {
    const { acceptor, store, saves, replies, send } = world();
    store.seal = () => new Promise(() => undefined);
    void acceptor.seal();
    send(prepare('a'), accept('b'), { type: 'query', name: 'c' });
    await settle();
    expect([saves, replies]).toEqual([[], []]);
  });

  test('leaves a fast accept unanswered, because silence about a write would accept it', async () => {
    const { acceptor, disk } = world();
    disk.set('decided', state('1/n1/1', accepted('1/n1/1', 'v'), true));
    await acceptor.seal();
    const respond = vi.fn();
    const { ballot, proposal } = accepted('0/n1/1', 'v');
    const writes = ['a', 'decided'].map((name) => ({ name, proposal }));
    acceptor.askFastAccept('n1', { ballot, number: 1, writes, chosen: [] }, respond);
    await settle();
    expect(respond).not.toHaveBeenCalled();
  });
});

test('an adopted state replaces the own vote', async () => {
  const { acceptor, disk, saves } = world();
  disk.set('a', state('1/n1/1', accepted('1/n1/1', 'v')));
  void acceptor.take([{ type: 'adopt', name: 'a', held: undefined }]);
  await settle();
  expect(saves[0]?.changes).toMatchObject([{ name: 'a', after: state('1/n1/1') }]);
});

test('a commit extends the part of the journal that has only fast accepts, unless the store is sealed', async () => {
  const { acceptor, store, saves } = world();
  const vote = accepted('0/n1/1', 'v');
  const open = (number: number) => {
    const writes = [{ name: `r${number}`, proposal: vote.proposal }];
    acceptor.askFastAccept('n1', { ballot: vote.ballot, number, writes, chosen: [] }, () => undefined, true);
  };
  const commit = async (requests: readonly Adopt[] = []) => {
    void acceptor.take(requests);
    await settle();
    store.commits += 1;
    saves.at(-1)?.finish();
    await settle();
    return acceptor.journalEnd;
  };
  open(1);
  await commit();
  open(2);
  expect(await commit()).toEqual({ commit: 2, openingsAfter: 1, incarnation: 1, opening: 2 });
  await acceptor.seal();
  open(3);
  const adopt: Adopt = { type: 'adopt', name: 'a', held: { accepted: vote, decided: false } };
  expect(await commit([adopt])).toEqual({ commit: 3, openingsAfter: 3, incarnation: 1, opening: 2 });
});

test('an acceptor that has stopped voting saves and answers nothing more', async () => {
  const { acceptor, saves, replies, send } = world();
  acceptor.stopVoting();
  send(prepare('_epoch.1'));
  await settle();
  expect([saves, replies]).toEqual([[], []]);
});

test('an acceptor whose member ends during a load saves nothing', async () => {
  const { acceptor, life, disk, saves } = world();
  disk.set('a', state('0/n1/1'));
  acceptor.ask({ from: 'n2', requests: [prepare('a')], respond: () => undefined });
  Object.assign(life, { hasEnded: true });
  await settle();
  expect(saves).toEqual([]);
});

test('a retired name gets no vote and no state', async () => {
  const { store, saves, replies, send } = world();
  store.retired.apply([{ kind: 'name', name: 'a' }]);
  send(accept('a'), decide('a'));
  await settle();
  expect([saves, replies]).toEqual([[], [[{ type: 'retired', name: 'a' }]]]);
});
