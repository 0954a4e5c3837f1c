import { describe, expect, test } from 'vitest';
import { DEFAULT_SETTINGS } from '../../../../src/common/settings.ts';
import { Seals } from '../../../../src/node/cluster/change/seals.ts';
import { contextOf } from '../../../support/member/context.ts';
import { settled } from '../../../support/member/manual-clock.ts';
import { processOf, sessionOf } from '../../../support/member/process.ts';

const FOLLOWS = [{ storeId: 'disk-of-n3', commit: 4, undecided: ['a'] }];

/** Member n1, which has begun to ask for seals. A majority is enough. Its disk and its peers are the test. */
function world(members = ['n1', 'n2', 'n3']) {
  const own = { commits: 5, finishSealing: () => undefined as unknown, isDone: false };
  const { context, clock, asked } = contextOf({
    members,
    credentials: () => processOf('n1', { commits: own.commits }),
  });
  const sealing = new Promise<void>((resolve) => {
    own.finishSealing = resolve;
  });
  const seals = new Seals(context, {
    peers: { trusts: ({ session }) => session !== sessionOf('of-a-stranger') },
    acceptor: { seal: () => sealing },
    catchUp: { follows: FOLLOWS },
  });
  const ask = async () => {
    await seals.ask((sealed) => 2 * sealed.length > members.length);
    own.isDone = true;
  };
  void ask();
  const sealOwn = () => {
    own.finishSealing();
    return settled();
  };
  const answer = (member: string, over = {}) =>
    asked[0]?.answer({ type: 'sealed', sender: processOf(member, over), follows: FOLLOWS });
  return { seals, own, clock, asked, ask, sealOwn, answer };
}

test('the own seal counts once it is on disk, with the commits up to then', async () => {
  const { seals, own, asked, sealOwn } = world();
  await settled();
  expect(seals.all).toEqual([]);
  own.commits = 6;
  await sealOwn();
  expect(seals.all).toEqual([{ member: 'n1', storeId: 'disk-of-n1', commit: 6, follows: FOLLOWS }]);
  expect(asked).toMatchObject([{ message: { type: 'seal', epoch: 1 } }]);
});

test('only the answer "sealed" of an admitted process is a seal', async () => {
  const { seals, asked, sealOwn, answer } = world();
  await sealOwn();
  answer('n2', { session: 'of-a-stranger' });
  asked[0]?.answer({ type: 'replies', sender: processOf('n2'), replies: [] });
  answer('n3', { commits: 9 });
  expect(seals.all.slice(1)).toEqual([{ member: 'n3', storeId: 'disk-of-n3', commit: 9, follows: FOLLOWS }]);
});

describe('a request for seals ends', () => {
  test.each([
    ['at once if all have answered', ['n2', 'n3'], 0],
    ['shortly after enough have', ['n2'], 100],
    ['after a phase otherwise', [], DEFAULT_SETTINGS.phaseTimeoutMs],
  ])('%s', async (_, answering, afterMs) => {
    const { own, clock, sealOwn, answer } = world();
    await sealOwn();
    for (const member of answering) answer(member);
    await clock.pass(afterMs - 1);
    expect(own.isDone).toBe(false);
    await clock.pass(1);
    expect(own.isDone).toBe(true);
  });

  test('not at the end of the phase, if enough have answered just before it', async () => {
    const { own, clock, sealOwn, answer } = world();
    await sealOwn();
    await clock.pass(DEFAULT_SETTINGS.phaseTimeoutMs - 1);
    answer('n2');
    await clock.pass(99);
    expect(own.isDone).toBe(false);
  });

  test('not shortly after too few have', async () => {
    const { own, clock, sealOwn, answer } = world(['n1', 'n2', 'n3', 'n4', 'n5']);
    await sealOwn();
    answer('n2');
    await clock.pass(100);
    expect(own.isDone).toBe(false);
  });

  test('without a message for a lone member', async () => {
    const { own, asked, sealOwn } = world(['n1']);
    await sealOwn();
    expect([own.isDone, asked]).toEqual([true, []]);
  });
});

test('late answers to the last eight requests are still listened for', async () => {
  const { asked, ask, sealOwn } = world();
  for (let again = 0; again < 8; again += 1) void ask();
  await sealOwn();
  expect(asked.map(({ isStopped }) => isStopped)).toEqual([true, ...Array(8).fill(false)]);
});
