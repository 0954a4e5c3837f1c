import { expect, test } from 'vitest';
import { NO_EPOCH } from '../../../src/protocol/epochs.ts';
import type { Host } from './host.ts';
import type { Scene } from './scene.ts';
import { measure } from './stage.ts';

/* A member that stops for anything but a vote on a damaged block is a violation. All times are simulated. */

const REGISTERS = 200;

/** Writes registers, waits until all members have compared their journals, and damages an early block of one. */
async function damageOldBlock(scene: Scene, member: string): Promise<Host> {
  await scene.fill('old', REGISTERS, 10);
  await scene.pass(5_000);
  const host = scene.host(member);
  host.damageBlock(2);
  return host;
}

function registersOf({ disk }: Host): number {
  return [...disk.registers.keys()].filter((name) => name.startsWith('old.')).length;
}

/** Gives a member a new store, and returns the time that it takes to copy the registers. */
async function replace(scene: Scene, member: string, coordinator: string): Promise<number> {
  const { hosts, timeline } = scene.world;
  const host = scene.host(member);
  const { epoch } = scene.host(coordinator).disk;
  host.replaceDisk(hosts);
  host.comeBack();
  const startedMs = timeline.nowMs;
  await scene.until(() => registersOf(host) === REGISTERS, 60_000);
  const tookMs = timeline.nowMs - startedMs;
  expect(host.disk.epoch).toBe(NO_EPOCH);
  scene.change(coordinator, { add: [{ member, storeId: host.disk.storeId }] });
  await scene.untilEpoch(epoch + 1, ...hosts.map((one) => one.member));
  expect(hosts.map(({ disk }) => disk.epoch)).toEqual([epoch + 1, epoch + 1, epoch + 1]);
  return tookMs;
}

test.each([
  ['n2', 'n2'],
  ['n2', 'n3'],
  ['n3', 'n2'],
  ['n3', 'n3'],
])('a lost disk and then the damaged store of %s are replaced, at the request of %s', async (member, coordinator) => {
  await measure({}, async (scene) => {
    const damaged = await damageOldBlock(scene, member);
    const { life } = damaged;
    // Each failed step in the damaged journal takes 1.2 s, and the copy from the other one has many steps.
    expect(await replace(scene, 'n1', coordinator)).toBeLessThan(5_000);
    // The damaged member now follows a journal that names all its old registers.
    await scene.pass(10_000);
    await scene.list(member);
    expect([damaged.life === life, life?.isAlive, damaged.process?.status().behindMs]).toEqual([true, true, null]);
    await replace(scene, member, 'n1');
    expect(scene.world.hosts.map(registersOf)).toEqual([REGISTERS, REGISTERS, REGISTERS]);
  });
});

test('a vote that needs a damaged block stops the member, and the others answer', async () => {
  await measure({}, async (scene) => {
    const damaged = await damageOldBlock(scene, 'n3');
    await scene.restart('n3');
    const { life, disk } = damaged;
    const [name = ''] = disk.journal[1] ?? [];
    await scene.read('n3', name);
    await scene.pass(100);
    expect(life?.isAlive).toBe(false);
    const write = scene.beginWrite('n1', name, 'another');
    await scene.finish(write);
    expect(await write).toMatchObject({ outcome: 'lost' });
  });
});
