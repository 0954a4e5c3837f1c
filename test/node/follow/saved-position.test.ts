import { expect, test, vi } from 'vitest';
import { JournalFollower } from '../../../src/node/follow/follower.ts';
import { SavedPosition } from '../../../src/node/follow/saved-position.ts';
import { TestStore } from '../../support/member/test-store.ts';

const PEER = new TestStore('n2');
const { storeId } = PEER.replica;

/** A follower at a commit, with registers that are undecided after `settledCommit`. */
function followerAt(commit: number, settledCommit = commit, undecided: readonly string[] = []): JournalFollower {
  return new JournalFollower(PEER.source, { after: { commit, skip: 0 }, settledCommit, undecided });
}

function world() {
  const store = new TestStore('n1');
  return { store, position: new SavedPosition(store, PEER.replica) };
}

test('a follower continues where the last one was, and still knows the undecided registers', () => {
  const { store, position } = world();
  position.save(followerAt(9, 4, ['a']));
  expect(store.followed.get('n2')).toEqual({ storeId, commit: 4, further: { commit: 9, undecided: ['a'] } });
  expect(new JournalFollower(PEER.source, position.start)).toMatchObject({
    commit: 9,
    settledCommit: 4,
    undecided: ['a'],
  });
  position.save(followerAt(9));
  expect(store.followed.get('n2')).toEqual({ storeId, commit: 9 });
  expect(position.start).toEqual({ after: { commit: 9, skip: 0 }, settledCommit: 9, undecided: [] });
});

test('a position in the journal of another store of the same member counts for nothing', () => {
  const { store, position } = world();
  store.noteFollowed('n2', { storeId: 'lost-disk', commit: 4, further: { commit: 9, undecided: ['a'] } });
  expect(position.start).toEqual({ after: { commit: 0, skip: 0 }, settledCommit: 0, undecided: [] });
});

test('a position with too many undecided registers to list lies before the first of them', () => {
  const { position } = world();
  const names = Array.from({ length: 256 }, (_, at) => `r${at}`);
  expect(position.of(followerAt(9, 4, names))).toEqual({ storeId, commit: 9, undecided: names });
  expect(position.of(followerAt(9, 4, [...names, 'more']))).toEqual({ storeId, commit: 4, undecided: [] });
});

test('a position is saved only if it has advanced', () => {
  const { store, position } = world();
  position.save(followerAt(9, 4, ['a']));
  const noteFollowed = vi.spyOn(store, 'noteFollowed');
  position.save(followerAt(9, 4, ['a']));
  position.save(followerAt(3));
  expect(noteFollowed).not.toHaveBeenCalled();
  position.save(followerAt(10, 4, ['a']));
  expect(position.start.after?.commit).toBe(10);
});

test('a position that was closed saves nothing more', () => {
  const { store, position } = world();
  position.save(followerAt(4));
  position.close();
  position.save(followerAt(9));
  expect(store.followed.get('n2')).toEqual({ storeId, commit: 4 });
});
