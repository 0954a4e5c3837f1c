import { describe, expect, test } from 'vitest';
import { settled } from '../../support/member/manual-clock.ts';
import { processOf, world } from './peers-world.ts';

describe('a peer is listened to', () => {
  test('once its record is on the disk, and not before', async () => {
    const { peers, heartbeatOf, hear, save } = world();
    const answers = await hear(heartbeatOf('n2'));
    expect(peers.trusts(processOf('n2'))).toBe(false);
    expect(answers).toEqual([]);
    await save();
    expect(peers.trusts(processOf('n2'))).toBe(true);
    expect(answers.map(({ type }) => type)).toEqual(['welcome']);
  });

  test('in its later life once that one’s record is on the disk; until then in the one before', async () => {
    const { peers, heartbeatOf, hear, save } = world({ known: { n2: {} } });
    const later = { incarnation: 4, session: 'later' };
    await hear(heartbeatOf('n2', later));
    expect([peers.trusts(processOf('n2')), peers.trusts(processOf('n2', later))]).toEqual([true, false]);
    await save();
    expect([peers.trusts(processOf('n2')), peers.trusts(processOf('n2', later))]).toEqual([false, true]);
  });

  test('from the start where the store remembers it', () => {
    const { peers } = world({ known: { n2: {} } });
    expect(peers.trusts(processOf('n2'))).toBe(true);
    expect(peers.trusts(processOf('n3'))).toBe(false);
  });

  test.each([
    ['session', { session: 'another' }],
    ['store', { storeId: 'another' }],
    ['start', { incarnation: 2 }],
  ])('only with its very own %s', (_, over) => {
    const { peers, statusOf } = world({ known: { n2: {} } });
    expect(peers.trusts(processOf('n2', over))).toBe(false);
    expect(statusOf('n2')?.up).toBe(false);
  });

  test('never if saving its record fails: the member then stops', async () => {
    const { peers, heartbeatOf, hear, writes, failures } = world();
    const answers = await hear(heartbeatOf('n2'));
    const broken = new Error('the disk is gone');
    writes[0]?.fail(broken);
    await settled();
    expect(failures).toEqual([broken]);
    expect(answers).toEqual([]);
    expect(peers.trusts(processOf('n2'))).toBe(false);
  });
});

describe('a member that was never met', () => {
  const n3 = { member: 'n3', storeId: 'the-real-n3', enrolled: true };

  test('is known by the store by which a peer knows it, once that is on the disk: a stranger does not take its place', async () => {
    const { peers, heartbeatOf, hear, meet, save, writes, statusOf } = world();
    const stranger = { storeId: 'a-stranger' };
    await meet(heartbeatOf('n3', stranger, false));
    expect(peers.trusts(processOf('n3', stranger))).toBe(true);
    const answers = await hear({ ...heartbeatOf('n2'), remembers: [n3] });
    await save();
    expect([answers, writes]).toMatchObject([[], [{}]]);
    await save();
    expect(answers).toMatchObject([{ type: 'welcome', heartbeat: { remembers: [{ member: 'n2' }, n3] } }]);
    expect(peers.trusts(processOf('n3', stranger))).toBe(false);
    expect(statusOf('n3')?.incarnation).toBeNull();
    expect(await hear(heartbeatOf('n3', stranger, false))).toMatchObject([{ refusal: 'lost-disk' }]);
    expect(await meet(heartbeatOf('n3', n3))).toMatchObject([{ type: 'welcome' }]);
  });

  test('is not known by the word of a store that is not enrolled, nor of one that is refused', async () => {
    const { heartbeatOf, meet, statusOf, hear } = world({ known: { n2: { storeId: 'the-real-n2' } } });
    expect(await hear({ ...heartbeatOf('n2'), remembers: [n3] })).toMatchObject([{ type: 'refusal' }]);
    expect(await meet(heartbeatOf('n3'))).toMatchObject([
      { type: 'welcome', heartbeat: { remembers: [{}, { member: 'n3' }] } },
    ]);
    expect(statusOf('n3')?.incarnation).toBe(3);
  });

  test('finds one that took a stranger for it as well', async () => {
    const met = { member: 'n1', storeId: 'a-stranger', enrolled: false };
    const { heartbeatOf, meet, hear, save } = world({
      known: { n3: { storeId: 'another-stranger', enrolled: false } },
    });
    const greeting = { ...heartbeatOf('n3', n3), remembers: [met] };
    expect(await hear(greeting)).toMatchObject([{ refusal: 'other-stores' }]);
    await meet({ ...heartbeatOf('n2'), remembers: [n3] });
    await save();
    expect(await meet(greeting)).toMatchObject([{ type: 'welcome' }]);
  });
});

describe('how far on a peer’s store was', () => {
  const LATER = { incarnation: 4, session: 'later' };

  test('is what the store remembers: one that comes back with less is an old copy, also after a restart', async () => {
    const { heartbeatOf, hear } = world({ known: { n2: { commits: 12 } } });
    const answers = await hear(heartbeatOf('n2', { ...LATER, commits: 11 }));
    expect(answers).toMatchObject([{ type: 'refusal', refusal: 'old-copy' }]);
  });

  test('is learned of every message that is later than what was known, and noted for the disk', async () => {
    const { peers, heartbeatOf, hear, noted } = world({ known: { n2: { commits: 10 } } });
    for (const commits of [12, 11, 12, 14]) peers.trusts(processOf('n2', { commits }));
    expect(noted).toEqual([
      ['n2', 12],
      ['n2', 14],
    ]);
    const answers = await hear(heartbeatOf('n2', { ...LATER, commits: 13 }));
    expect(answers).toMatchObject([{ type: 'refusal', refusal: 'old-copy' }]);
  });

  test('does not go back to what it was when a save of its record began', async () => {
    const { peers, heartbeatOf, hear, save } = world({ known: { n2: { enrolled: false } } });
    await hear(heartbeatOf('n2', {}, true));
    peers.trusts(processOf('n2', { commits: 20 }));
    await save();
    const answers = await hear(heartbeatOf('n2', { ...LATER, commits: 19 }));
    expect(answers).toMatchObject([{ type: 'refusal', refusal: 'old-copy' }]);
  });
});

describe('heartbeats', () => {
  test('are looked at one after the other: of two processes on copies of one store the second is refused', async () => {
    const { peers, heartbeatOf, hear, save, writes, events } = world();
    const [one, other] = [{ session: 'one' }, { session: 'other' }];
    const first = await hear(heartbeatOf('n2', one));
    const second = await hear(heartbeatOf('n2', other));
    expect(writes).toHaveLength(1);
    await save();
    await save();
    expect(first).toMatchObject([{ type: 'welcome' }]);
    expect(second).toMatchObject([{ type: 'refusal', refusal: 'second-process' }]);
    expect(events).toContainEqual({ type: 'peer-refused', member: 'n2', refusal: 'second-process' });
    expect([peers.trusts(processOf('n2', one)), peers.trusts(processOf('n2', other))]).toEqual([true, false]);
  });

  test('cost a save where there is something new in them: a session, or that the store may vote from now on', async () => {
    const { heartbeatOf, meet, hear, writes } = world({ known: { n2: { enrolled: false } } });
    await hear(heartbeatOf('n2', {}, false));
    expect(writes).toEqual([]);
    await meet(heartbeatOf('n2', {}, true));
    await hear(heartbeatOf('n2', {}, true));
    expect(writes).toEqual([]);
    await hear(heartbeatOf('n2', { incarnation: 4, session: 'later' }));
    expect(writes.map(({ what }) => what)).toEqual(['n2 6-srvlater 10']);
  });

  test('that say a store may vote are kept: one that says it may not is an older state of it', async () => {
    const { heartbeatOf, meet, hear, writes } = world({ known: { n2: { enrolled: false } } });
    const hearing = hear(heartbeatOf('n2', {}, true));
    await hearing;
    expect(writes).toHaveLength(1);
    await meet(heartbeatOf('n2', {}, true));
    const answers = await hear(heartbeatOf('n2', { incarnation: 4, session: 'later' }, false));
    expect(answers).toMatchObject([{ type: 'refusal', refusal: 'old-copy' }]);
  });

  test('are answered with a heartbeat of the own, by which the other side may meet this one', async () => {
    const { heartbeatOf, meet } = world();
    const [answer] = await meet(heartbeatOf('n2'));
    expect(answer).toMatchObject({
      type: 'welcome',
      heartbeat: { credentials: { member: 'n1', commits: 5 }, enrolled: true, members: ['n1', 'n2', 'n3'] },
    });
  });

  test('of another cluster, or of no member, are told so', async () => {
    const { heartbeatOf, hear, events } = world({ enrolled: false });
    expect(await hear(heartbeatOf('n2', { cluster: 'another' }))).toMatchObject([{ refusal: 'other-cluster' }]);
    expect(await hear(heartbeatOf('n9'))).toMatchObject([{ refusal: 'not-a-member' }]);
    expect(events.map(({ type }) => type)).toEqual(['peer-refused', 'peer-refused']);
  });

  test('of another process under this member’s id are refused, on this store or on another', async () => {
    const { heartbeatOf, hear, writes } = world();
    const twin = { incarnation: 2, session: 'twin' };
    expect(await hear(heartbeatOf('n1', twin))).toMatchObject([{ type: 'refusal', refusal: 'second-process' }]);
    expect(await hear(heartbeatOf('n1', { ...twin, storeId: 'another' }))).toMatchObject([{ refusal: 'other-stores' }]);
    expect(writes).toEqual([]);
  });

  test('of a stranger are told by the stores that this member remembers, and by its own', async () => {
    const remembering = (known: ReturnType<typeof world>, member: string) => ({
      ...known.heartbeatOf('n2'),
      remembers: [{ member, storeId: 'of-another-cluster', enrolled: true }],
    });
    const met = world({ known: { n3: {} } });
    expect(await met.hear(remembering(met, 'n3'))).toMatchObject([{ refusal: 'other-stores' }]);
    const newcomer = world({ enrolled: false });
    expect(await newcomer.hear(remembering(newcomer, 'n1'))).toMatchObject([{ refusal: 'other-stores' }]);
    const { peers, heartbeatOf } = world({ enrolled: false });
    expect(peers.foreign({ ...heartbeatOf('n1', { storeId: 'another' }), enrolled: false })).toBeUndefined();
  });

  test('are of a rival only where this store is new, and another store runs under this member’s id', () => {
    const { peers, heartbeatOf } = world({ enrolled: false });
    expect(peers.isRival(heartbeatOf('n1', { storeId: 'another' }))).toBe(true);
    expect(peers.isRival(heartbeatOf('n1'))).toBe(false);
    expect(peers.isRival(heartbeatOf('n2'))).toBe(false);
    expect(world().peers.isRival(heartbeatOf('n1', { storeId: 'another' }))).toBe(false);
  });

  test('of a lost disk are refused by a store that may vote; one that may not accuses nobody', async () => {
    for (const [enrolled, refusals] of [
      [true, ['lost-disk']],
      [false, []],
    ] as const) {
      const { heartbeatOf, hear, writes } = world({ enrolled, known: { n2: { storeId: 'lost' } } });
      const answers = await hear(heartbeatOf('n2', {}, false));
      expect(answers.map((answer) => answer.type === 'refusal' && answer.refusal)).toEqual(refusals);
      expect(writes).toEqual([]);
    }
  });

  test('are not answered any more once it has stopped', async () => {
    const { peers, heartbeatOf, hear, save } = world();
    const answers = await hear(heartbeatOf('n2'));
    peers.stop();
    await save();
    expect(answers).toEqual([]);
  });
});

test('a sender is noted only if it is the admitted process', () => {
  const { peers, noted, statusOf } = world({ known: { n2: {} } });
  peers.noteSender(processOf('n2', { session: 'of-a-stranger', commits: 30 }));
  expect([noted, statusOf('n2')?.up]).toEqual([[], false]);
  peers.noteSender(processOf('n2', { commits: 20 }));
  expect([noted, statusOf('n2')?.up]).toEqual([[['n2', 20]], true]);
});
