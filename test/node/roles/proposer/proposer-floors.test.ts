import { describe, expect, test } from 'vitest';
import { settled } from '../../../support/member/manual-clock.ts';
import { ballotOf } from '../../../support/paxos.ts';
import { world } from './proposer-world.ts';

describe('states that were loaded before a floor was ready say nothing about it', () => {
  test.each([
    ['round 0', 'n1', undefined],
    ['an earlier floor', 'n2', ballotOf(1, 'n2')],
  ])('so a write that began under %s takes both phases', async (_, self, earlier) => {
    const { proposer, task, loads, fastAccepted, prepared } = world({ self });
    if (earlier !== undefined) proposer.startFastPath(earlier);
    proposer.fastPropose(task('a'));
    await settled();
    // Meanwhile, reading the journals for the new floor may have given the register a state.
    proposer.startFastPath(ballotOf(2, self));
    loads[0]?.finish();
    await settled();
    expect([fastAccepted(), prepared()]).toEqual([[], ['a']]);
  });
});

describe('an acting leader', () => {
  test('fast-proposes at its floor until it gives that up', async () => {
    const { proposer, task, fastPropose, asked, prepared } = world({ self: 'n2' });
    const floor = proposer.newFloor();
    proposer.startFastPath(floor);
    await fastPropose(task('a'));
    proposer.stopFastPath();
    await fastPropose(task('b'));
    expect([asked.map(({ fastAccept }) => fastAccept.ballot), prepared()]).toEqual([[floor], ['b']]);
  });

  test('picks a floor above every floor that it knows, and starts its rounds above that', async () => {
    const { proposer, acceptor, task, fastPropose, rounds } = world({ self: 'n2' });
    acceptor.floor = ballotOf(3, 'n3');
    expect(proposer.newFloor()).toEqual(ballotOf(4, 'n2'));
    proposer.noteFloor(ballotOf(7, 'n3'));
    proposer.noteFloor(ballotOf(5, 'n1'));
    await fastPropose(task('a'));
    expect(rounds[0]?.requests).toMatchObject([{ ballot: ballotOf(8, 'n2') }]);
  });
});

test('a member fast-proposes nothing below the floor of its own acceptor, even if that rose during the load', async () => {
  const { proposer, acceptor, task, fastPropose, loads, fastAccepted, prepared } = world();
  proposer.fastPropose(task('a'));
  await settled();
  acceptor.floor = ballotOf(1, 'n2');
  loads[0]?.finish();
  await fastPropose(task('b'));
  expect([proposer.isFastPath, fastAccepted(), prepared().sort()]).toEqual([false, [], ['a', 'b']]);
});
