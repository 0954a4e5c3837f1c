import { describe, expect, test } from 'vitest';
import { Peers } from '../../../src/node/cluster/peers.ts';
import { SESSION_PREFIX } from '../../../src/protocol/capabilities.ts';
import { NO_EPOCH } from '../../../src/protocol/epochs.ts';
import { contextOf } from '../../support/member/context.ts';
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
    const { heartbeatOf, hear, writes, statusOf } = world({ epoch: 2, known: { n2: {} } });
    const heartbeat = {
      ...heartbeatOf(member, over),
      members: ['n1', member],
      remembers: [{ member: 'n1', storeId: 'disk-of-n1', enrolled: true }],
    };
    expect(await hear(heartbeat)).toMatchObject(answers);
    expect([writes, statusOf('n2')?.up]).toEqual([[], false]);
  });
});

test('a process that is refused does not count as heard, even if it is the known one', async () => {
  const { heartbeatOf, hear, statusOf } = world({ known: { n2: {} } });
  await hear({ ...heartbeatOf('n2'), members: ['n1', 'n2'] });
  expect(statusOf('n2')?.up).toBe(false);
});

test('the heartbeat of a process that is admitted counts as hearing it', async () => {
  const { heartbeatOf, meet, statusOf } = world();
  await meet(heartbeatOf('n2'));
  expect(statusOf('n2')?.up).toBe(true);
});

describe('the release of a process', () => {
  const HEX = '0a1b2c3d4e5f6a7b';
  const TOO_OLD = [
    ['0.1.4', HEX],
    ['0.2', `6-${HEX}`],
    ['0.3', `6-s${HEX}`],
  ];

  test.each(TOO_OLD)('of %s gets no answer, leaves no record, and is reported once', async (_, session) => {
    const { peers, heartbeatOf, hear, welcomeOf, writes, events, statusOf } = world();
    const heartbeat = { ...heartbeatOf('n2'), credentials: { ...processOf('n2'), session } };
    peers.start();
    expect([await hear(heartbeat), await hear(heartbeat), writes]).toEqual([[], [], []]);
    await welcomeOf(heartbeat);
    expect([peers.strangers(), peers.trusts(heartbeat.credentials), statusOf('n2')?.up]).toEqual([
      ['n2', 'n3'],
      false,
      false,
    ]);
    expect(events).toMatchObject([
      { type: 'trouble', what: expect.stringMatching(/^Member n2 runs a release that is too old/) },
    ]);
  });

  test.each(TOO_OLD)(
    'of %s is not trusted although the store had admitted it, until it is upgraded',
    async (_, session) => {
      const { peers, heartbeatOf, meet, statusOf } = world({ known: { n2: { session } } });
      expect([peers.trusts({ ...processOf('n2'), session }), statusOf('n2')?.up]).toEqual([false, false]);
      const upgraded = heartbeatOf('n2', { incarnation: 4 });
      expect(await meet(upgraded)).toMatchObject([{ type: 'welcome' }]);
      expect(peers.trusts(upgraded.credentials)).toBe(true);
    },
  );

  test('of 0.10.0 is admitted, and finds all its capabilities in a session of this one', async () => {
    const { peers, heartbeatOf, meet } = world();
    const credentials = { ...processOf('n2'), session: `6-sr${HEX}` };
    expect(await meet({ ...heartbeatOf('n2'), credentials })).toMatchObject([{ type: 'welcome' }]);
    expect([peers.trusts(credentials), SESSION_PREFIX]).toEqual([true, '6-srv']);
  });
});

test('a process that is no member is not trusted', () => {
  expect(world().peers.trusts(processOf('n4'))).toBe(false);
});

test('a store that is not enrolled introduces nobody: it may be of another cluster', async () => {
  const { heartbeatOf, meet, writes } = world();
  await meet({ ...heartbeatOf('n2', {}, false), remembers: [{ member: 'n3', storeId: 'other', enrolled: true }] });
  // Its own record is saved by now, and no other one follows.
  expect(writes).toEqual([]);
});

test('a welcome outlasts a restart of the member that gave it', async () => {
  const { peers, heartbeatOf, meet, welcome } = world({ members: 5 });
  peers.start();
  await welcome('n2');
  await meet(heartbeatOf('n2', { incarnation: 4, session: 'later' }));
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
    const { heartbeatOf, hear, writes, events } = world({ epoch: NO_EPOCH });
    expect(await hear({ ...heartbeatOf(member, { epoch: NO_EPOCH }), members })).toEqual([]);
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
