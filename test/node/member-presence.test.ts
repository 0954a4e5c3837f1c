import { describe, expect, test } from 'vitest';
import type { Presence, Stage } from '../../src/common/ports.ts';
import { DEFAULT_SETTINGS } from '../../src/common/settings.ts';
import { settled } from '../support/member/manual-clock.ts';
import { ballotOf, proposal } from '../support/paxos.ts';
import { world } from './member-world.ts';

const { joinListenMs, heartbeatMs } = DEFAULT_SETTINGS;

/** What a member of another cluster tells everyone on the prefix. */
function stranger(stage: Stage): Presence {
  const storeId = 'disk-of-b1';
  const sender = { cluster: 'other', member: 'b1', storeId, epoch: 0, incarnation: 1, session: 'sb', commits: 0 };
  const heartbeat = { credentials: sender, members: ['b1'], enrolled: true, remembers: [] };
  return { type: 'presence', sender, heartbeat, stage };
}

test('a member tells of the learners of its cluster that it hears, until they have left or are silent', async () => {
  const { member, store, clock, serve, receive } = world();
  await serve();
  const { cluster } = store.identity;
  const learner = (name: string, stage: Stage, of = cluster): Presence => {
    const { heartbeat, ...message } = stranger(stage);
    const sender = {
      ...message.sender,
      cluster: of,
      member: name,
      storeId: `disk-of-${name}`,
      epoch: -1,
      session: name,
    };
    return { ...message, sender, heartbeat: { ...heartbeat, credentials: sender, members: store.identity.members } };
  };
  for (const one of [learner('o1', 'joining'), learner('o2', 'joining'), learner('o3', 'joining', 'other')]) {
    await receive(one);
  }
  const heard = () => member.status().learners?.map((one) => one.member);
  expect(heard()).toEqual(['o1', 'o2']);
  await receive(learner('o1', 'left'));
  expect(heard()).toEqual(['o2']);
  await clock.pass(DEFAULT_SETTINGS.peerSilentMs);
  expect(heard()).toEqual([]);
});

test('members that were restored from different backups are told so', async () => {
  const { member, store, events, receive } = world();
  Object.assign(store, { identity: { ...store.identity, cluster: 'restored-0123456789ab' } });
  member.start();
  const { heartbeat, ...message } = stranger('joining');
  const sender = { ...message.sender, cluster: 'restored-ba9876543210' };
  await receive({ ...message, sender, heartbeat: { ...heartbeat, credentials: sender } });
  expect(events).toContainEqual(
    expect.objectContaining({ type: 'trouble', what: expect.stringMatching(/from different backups/) }),
  );
});

const stagesIn = (announced: ReturnType<typeof world>['announced']) =>
  announced.map(({ message }) => (message.type === 'presence' ? message.stage : message.type));

describe('a member beside another cluster that serves on its prefix', () => {
  test('refuses writes and reads with 503, also of what it knows, starts nothing, and serves again once that has left', async () => {
    const { member, store, asked, serve, receive } = world();
    await serve();
    const decision = { ballot: ballotOf(1), proposal: proposal('a') };
    store.registersHeld.set('known', { promised: decision.ballot, accepted: decision, decided: true });
    await receive(stranger('serving'));
    expect(member.status().clash).toContain('cluster other');
    const { length } = asked;
    const results: unknown[] = [];
    for (const name of ['known', 'r']) {
      member.requests.write(name, proposal('a'), (result) => results.push(result));
      member.requests.read(name, (result) => results.push(result));
    }
    await settled();
    expect(results).toEqual(
      Array(4).fill({
        outcome: 'refused',
        code: 503,
        error: expect.stringMatching(/cluster other.*nothing was started/),
      }),
    );
    expect([asked.length, member.status().pending]).toEqual([length, 0]);
    await receive(stranger('left'));
    expect(member.status().clash).toBeNull();
    member.requests.read('known', (result) => results.push(result));
    expect(results.at(-1)).toEqual({ outcome: 'decided', decision });
  });

  test('does not join where that answers it, and says that nothing was written', async () => {
    const { member, clock, announced, ends } = world();
    member.start();
    for (const { answer } of announced) answer(stranger('serving'));
    await clock.pass(joinListenMs);
    expect(ends).toMatchObject([
      { code: 'STELE_PREFIX_TAKEN', message: expect.stringMatching(/cluster other.*Nothing was written/) },
    ]);
    expect(member.status().state).toBe('failed');
  });
});

describe('a member tells everyone on its prefix', () => {
  test('that it serves, before it takes a request', async () => {
    const { member, announced, serve } = world();
    const told: unknown[] = [];
    member.subscribe((event) => {
      if (event.type === 'state' && event.state === 'serving') told.push(stagesIn(announced).at(-1));
    });
    await serve();
    expect(told).toEqual(['serving']);
  });

  test.each(['drains', 'fails'] as const)('goodbye when it %s, and nothing after that', async (how) => {
    const { member, clock, announced, serve } = world();
    await serve();
    if (how === 'drains') await member.drain();
    else member.abort(new Error('the service is gone') as never);
    await settled();
    const stages = stagesIn(announced);
    expect(stages.filter((stage) => stage === 'left')).toHaveLength(1);
    expect(stages.at(-1)).toBe('left');
    await clock.pass(3 * heartbeatMs);
    expect(announced).toHaveLength(stages.length);
    expect(announced.every(({ isStopped }) => isStopped)).toBe(true);
  });
});
