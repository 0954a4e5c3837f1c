import { expect, test } from 'vitest';
import { DEFAULT_SETTINGS } from '../../src/common/settings.ts';
import { settled } from '../support/member/manual-clock.ts';
import { processOf } from '../support/member/process.ts';
import { world } from './member-world.ts';

const { heartbeatMs } = DEFAULT_SETTINGS;

/** A serving member that hears n1 at every heartbeat. */
async function hearingN1() {
  const around = world();
  await around.serve();
  const sender = processOf('n1');
  const heartbeat = { credentials: sender, members: ['n1', 'n2', 'n3'], enrolled: true, remembers: [] };
  /** @param lateBy the heartbeats after which n1 answers a heartbeat. By default it never does. */
  const beat = async (times: number, lateBy?: number) => {
    for (let beats = 0; beats < times; beats += 1) {
      await around.receive({ type: 'heartbeat', sender, heartbeat });
      await around.clock.pass(heartbeatMs);
      const asked = lateBy === undefined ? undefined : around.askedOf('heartbeat').at(-1 - lateBy);
      if (asked?.isStopped === false) asked.answer({ type: 'welcome', sender, heartbeat });
      await settled();
    }
  };
  const troubles = () =>
    around.events.flatMap((event) => (event.type === 'trouble' && event.what.includes('no answers') ? event.what : []));
  return { ...around, beat, troubles };
}

test('a member that gets no answers has no quorum, says so once, and has one again with the next answer', async () => {
  const { member, beat, troubles } = await hearingN1();
  await beat(10);
  expect(member.status()).toMatchObject({ notReady: ['quorum'], peers: [{ up: true, oneWay: true }, { up: false }] });
  expect(member.readiness.hasQuorum).toBe(false);
  expect(troubles()).toEqual([expect.stringContaining('hears n1, but gets no answers')]);
  await beat(1, 0);
  expect([member.status().notReady, member.readiness.hasQuorum]).toEqual([undefined, true]);
});

test('missing answers alone do not make a member give up its requests', async () => {
  const { member, beat } = await hearingN1();
  await beat(10);
  expect(member.readiness).toMatchObject({ hasQuorum: false, canServe: true });
});

test('answers that take longer than a heartbeat keep the quorum', async () => {
  const { member, beat, troubles } = await hearingN1();
  await beat(10, 2);
  expect([member.readiness.hasQuorum, troubles()]).toEqual([true, []]);
});

test('a peer that falls silent is down and not one-way, and counts at once when it is back', async () => {
  const { member, clock, beat, troubles } = await hearingN1();
  await beat(3, 0);
  await clock.pass(10 * heartbeatMs);
  expect(member.readiness.hasQuorum).toBe(false);
  await beat(1);
  expect([member.readiness.hasQuorum, troubles()]).toEqual([true, []]);
});
