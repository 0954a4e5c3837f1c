import { expect, test } from 'vitest';
import { HEARTBEAT_MS, processOf, world } from './peers-world.ts';

/** Starts the peers of n1. `beats` lets some of them answer each of several heartbeats, and returns the weight after each. */
function started(members: number, heartbeatMs = HEARTBEAT_MS) {
  const made = world({ members, heartbeatMs });
  made.peers.start();
  const beats = async (count: number, answering: readonly string[], meanwhile?: () => void) => {
    const weights: (boolean | undefined)[] = [];
    while (weights.length < count) {
      for (const member of answering) await made.welcome(member);
      meanwhile?.();
      await made.clock.pass(heartbeatMs);
      weights.push(made.weight.isTaken);
    }
    return weights;
  };
  return { ...made, beats };
}

type Started = ReturnType<typeof started>;

test('a member has weight from the second unanswered heartbeat of a peer until its next answer', async () => {
  const { beats } = started(3);
  expect(await beats(3, ['n2', 'n3'])).toEqual([undefined, false, false]);
  expect(await beats(5, ['n2'])).toEqual([false, true, true, true, true]);
  expect(await beats(1, ['n2', 'n3'])).toEqual([false]);
});

test.each([1_750, 2_000, 3_000])('a member takes weight with a heartbeat every %i ms too', async (heartbeatMs) => {
  const { beats } = started(3, heartbeatMs);
  expect(await beats(2, ['n2', 'n3'])).toEqual([false, false]);
  expect(await beats(3, ['n2'])).toEqual([true, true, true]);
});

test.each([900, 1_400])('a member takes weight although a round trip takes %i ms', async (roundTripMs) => {
  const { beats, clock, heartbeats, heartbeatOf, peers, weight } = started(3);
  await beats(2, ['n2', 'n3']);
  const heartbeat = heartbeatOf('n2');
  const weights: (boolean | undefined)[] = [];
  while (weights.length < 4) {
    peers.noteSender(processOf('n2'));
    const asked = heartbeats.at(-1);
    clock.setTimeout(() => asked?.answer({ type: 'welcome', sender: heartbeat.credentials, heartbeat }), roundTripMs);
    await clock.pass(HEARTBEAT_MS);
    weights.push(weight.isTaken);
  }
  expect(weights).toEqual([false, true, true, true]);
});

test.each([
  ['answers', (made: Started) => made.welcome('n3')],
  ['has restarted', (made: Started) => made.meet(made.heartbeatOf('n3', { incarnation: 9, session: 'later' }))],
])('a member gives its weight back as soon as the missing peer %s', async (_, comeBack) => {
  const made = started(3);
  made.peers.letJoin(true);
  await made.beats(2, ['n2', 'n3']);
  expect(await made.beats(2, ['n2'])).toEqual([false, true]);
  await comeBack(made);
  expect(made.weight.isTaken).toBe(false);
});

test('a member that was cut off takes no weight between the first answers', async () => {
  const { beats, welcome, weight } = started(3);
  await beats(2, ['n2', 'n3']);
  await beats(3, []);
  await welcome('n2');
  expect(weight.isTaken).toBe(false);
});

test('a member that is cut off between the answers to one heartbeat takes no weight', async () => {
  const { beats } = started(3);
  await beats(2, ['n2', 'n3']);
  await beats(1, ['n2']);
  expect(await beats(3, [])).toEqual([false, false, false]);
});

test('a member keeps its weight although its majority misses one heartbeat', async () => {
  const { beats } = started(3);
  await beats(2, ['n2', 'n3']);
  await beats(2, ['n2']);
  expect(await beats(2, [])).toEqual([true, false]);
});

test('a peer that has never answered is missed too, and until then the weight of the last epoch stays', async () => {
  expect(await started(3).beats(2, ['n2'])).toEqual([undefined, true]);
});

test('a peer that is heard but does not answer is missed', async () => {
  const { beats, peers } = started(3);
  await beats(2, ['n2', 'n3']);
  expect(await beats(5, ['n2'], () => peers.noteSender(processOf('n3')))).toEqual([false, true, true, true, true]);
});

test('a member that is cut off never takes weight, although it hears one peer for longer', async () => {
  const { beats, peers } = started(3);
  await beats(2, ['n2', 'n3']);
  expect(await beats(6, [], () => peers.noteSender(processOf('n3')))).not.toContain(true);
});

test('a member gives its weight back with its majority', async () => {
  const { beats } = started(5);
  expect(await beats(2, ['n2', 'n3'])).toEqual([undefined, true]);
  expect(await beats(2, ['n2'])).toEqual([true, false]);
});

test('a peer that has said goodbye is not missed, so the weight is still there for a silent one', async () => {
  const { beats, peers } = started(5);
  await beats(2, ['n2', 'n3', 'n4', 'n5']);
  peers.leaves(processOf('n5'));
  expect(await beats(5, ['n2', 'n3', 'n4'])).not.toContain(true);
  expect(await beats(2, ['n2', 'n3'])).toEqual([false, true]);
});
