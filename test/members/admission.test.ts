import { describe, expect, test } from 'vitest';
import { Peers } from '../../src/members/peers.ts';
import { NO_EPOCH } from '../../src/protocol/epochs.ts';
import { contextOf } from '../support/member/context.ts';
import { processOf, world } from './peers-world.ts';

describe('a process of another epoch is not admitted', () => {
  const OLD_COPY = { epoch: 1, incarnation: 2, session: 'of-a-copy' };

  test.each([
    ['a later one gets no answer', 'n2', { epoch: 3 }, []],
    ['an earlier one is told the epoch', 'n2', { epoch: 1 }, [{ type: 'moved' }]],
    ['so is a stranger', 'n4', OLD_COPY, [{ type: 'moved' }]],
    ['so is a store that was replaced', 'n2', { ...OLD_COPY, storeId: 'lost' }, [{ type: 'moved' }]],
    ['an old copy of a voter is refused', 'n2', OLD_COPY, [{ type: 'refusal', refusal: 'old-copy' }]],
  ])('%s', async (_, member, over, answers) => {
    const { helloOf, hear, writes, statusOf } = world({ epoch: 2, known: { n2: {} } });
    const hello = {
      ...helloOf(member, over),
      members: ['n1', member],
      remembers: [{ member: 'n1', storeId: 'disk-of-n1', enrolled: true }],
    };
    expect(await hear(hello)).toMatchObject(answers);
    expect([writes, statusOf('n2')?.up]).toEqual([[], false]);
  });
});

test('a process that is refused does not count as heard, even if it is the known one', async () => {
  const { helloOf, hear, statusOf } = world({ known: { n2: {} } });
  await hear({ ...helloOf('n2'), members: ['n1', 'n2'] });
  expect(statusOf('n2')?.up).toBe(false);
});

test('a process that is no member is not trusted', () => {
  expect(world().peers.trusts(processOf('n4'))).toBe(false);
});

test('a store that is not enrolled introduces nobody: it may be of another cluster', async () => {
  const { helloOf, meet, writes } = world();
  await meet({ ...helloOf('n2', {}, false), remembers: [{ member: 'n3', storeId: 'other', enrolled: true }] });
  // Its own record is saved by now, and no other one follows.
  expect(writes).toEqual([]);
});

test('a welcome outlasts a restart of the member that gave it', async () => {
  const { peers, helloOf, meet, welcome } = world({ members: 5 });
  peers.start();
  await welcome('n2');
  await meet(helloOf('n2', { incarnation: 4, session: 'later' }));
  expect(peers.strangers()).toEqual(['n3', 'n4', 'n5']);
});

test.each([
  ['an observer joins without a welcome', true, ['ADMITTED']],
  ['a learner never joins', false, []],
])('%s', (_, isObserver, expected) => {
  const { context, store, steps } = contextOf({ members: ['n1'], store: { enrolled: true } });
  store.identity = { ...store.identity, epoch: NO_EPOCH };
  new Peers({ ...context, isObserver }, () => undefined).letJoin(true);
  expect(steps).toEqual(expected);
});

describe('a store without a vote', () => {
  test.each([
    ['the same members', 'n2', ['n1', 'n2', 'n3']],
    ['other members', 'n2', ['n1', 'n2']],
    ['an id that is no member', 'o1', ['n1', 'n2', 'n3']],
  ])('neither refuses nor admits another one with %s', async (_, member, members) => {
    const { helloOf, hear, writes, events } = world({ epoch: NO_EPOCH });
    expect(await hear({ ...helloOf(member, { epoch: NO_EPOCH }), members })).toEqual([]);
    expect([writes, events]).toEqual([[], []]);
  });

  test('of an earlier release stops nobody with its refusal', async () => {
    const { peers, refuse, refused } = world({ members: 2, epoch: NO_EPOCH, known: { n2: {} } });
    peers.start();
    await refuse('n2', 'not-a-member', { epoch: NO_EPOCH });
    expect(refused()).toEqual([]);
    await refuse('n2', 'other-cluster');
    expect(refused()).toEqual([['n2', 'other-cluster']]);
  });
});
