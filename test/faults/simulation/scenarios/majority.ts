import { isOfEpochs } from '../../../../src/protocol/register.ts';
import type { Scenario, Scene } from '../scene.ts';

/*
 * Scenarios in which a majority is up, and a member that is slow, far behind or leaving must not keep it from serving.
 * n1 is the home of the first epoch.
 */

/** n1 misses a change of members, and returns to copy. The member that it copies from dies. */
export const deathOfTheSource: Scenario = async (scene) => {
  await scene.start();
  // n1 follows the journal of n2 further than that of n3, and so prefers n2 as its source.
  scene.host('n3').vanish();
  await scene.fill('early', 8, 100);
  await scene.pass(3_000);
  await scene.restart('n1');
  await scene.pass(3_000);
  scene.host('n1').vanish();
  await scene.restart('n3');
  scene.change('n2', { home: 'n2' });
  await scene.untilEpoch(1, 'n2', 'n3');
  await scene.fill('missed', 40, 100);
  const pages = scene.lose({ to: 'n1', kind: 'pulled' });
  scene.host('n1').comeBack();
  await scene.untilMatched(pages);
  await scene.pass(500);
  scene.host('n2').vanish();
  pages.end();
  await scene.expectService(['n1', 'n3']);
};

/**
 * n3 ends the epoch, with a state transfer of 1.8 MB, and enters the next one. Its link slows down to 1 Mbit/s before the
 * others learn of that, so their only donor is slow.
 */
export const onlyDonorOnASlowLink: Scenario = async (scene) => {
  await scene.start();
  const votes = scene.lose({ to: 'n1' });
  for (let at = 0; at < 30; at += 1) void scene.beginWrite('n1', `large.${at}`, 'v'.repeat(60_000), `${at}`);
  await scene.pass(50);
  scene.host('n1').vanish();
  votes.end();
  const decisions = scene.lose({ from: 'n3', kind: 'decide' });
  scene.change('n3', {});
  await scene.until(() => scene.host('n3').disk.epoch === 1);
  scene.world.network.links.limit('n3', 1);
  decisions.end();
  scene.host('n1').comeBack();
  await scene.expectService(['n1', 'n2'], 1_000);
};

/** The home is asked to leave while a write waits there for a change of members to end. */
export const drainAcrossAnEpoch: Scenario = async (scene) => {
  await scene.start();
  const choice = scene.hold({ from: 'n2', kind: 'prepare' });
  scene.change('n2', {});
  await scene.untilMatched(choice);
  const waiting = scene.beginWrite('n1', 'a', 'x');
  await scene.pass(20);
  scene.host('n1').leave();
  await scene.until(() => scene.host('n1').state !== 'serving');
  choice.end();
  await scene.finish(waiting);
  await scene.expectService(['n2', 'n3'], 1_000);
};

/** n3 misses a change of members and 1 MB, and returns on a link of 1 Mbit/s. Then its vote is needed. */
export const returnOnASlowLink: Scenario = async (scene) => {
  await scene.start();
  scene.host('n3').vanish();
  scene.change('n1', {});
  await scene.untilEpoch(1, 'n1', 'n2');
  await scene.fill('missed', 100, 10_000);
  scene.host('n2').vanish();
  scene.world.network.links.limit('n3', 1);
  scene.host('n3').comeBack();
  await scene.expectService(['n1', 'n3']);
};

/** Of five members on links of 40 Mbit/s, n5 is 20 MB behind when the members change. Three others have everything. */
export const changeWithOneFarBehind: Scenario = async (scene) => {
  await scene.start();
  scene.host('n5').vanish();
  await scene.fill('missed', 340, 60_000);
  await scene.pass(5_000);
  for (const { address } of scene.world.hosts) scene.world.network.links.limit(address, 40);
  // It has not begun to copy yet, so its link is free for its seal.
  const pages = scene.lose({ to: 'n5', kind: 'pulled' });
  await scene.restart('n5');
  scene.host('n1').vanish();
  scene.change('n2', { home: 'n2' });
  await scene.pass(50);
  pages.end();
  await scene.expectService(['n2', 'n3', 'n4']);
};

/** The home dies before anybody learns the outcome of some large writes. n2 has to read them over a link of 1 Mbit/s. */
export const undecidedValuesOnASlowLink: Scenario = async (scene) => {
  await scene.start();
  const losses = [scene.lose({ from: 'n1', to: 'n2' }), scene.lose({ from: 'n3', to: 'n1' })];
  for (const name of ['a', 'b', 'c']) void scene.beginWrite('n1', name, 'v'.repeat(30_000), name);
  await scene.pass(50);
  scene.host('n1').vanish();
  for (const loss of losses) loss.end();
  scene.world.network.links.limit('n2', 1);
  await scene.expectService(['n2', 'n3'], 5_000);
};

/**
 * Two of five members die, and leave votes on 770 kB of writes at some of the others. Lists and the catch-up of all three
 * must finish these registers, and each round needs n3, on a link of 1 Mbit/s.
 */
export function manyUndecidedOnASlowLink(holders: readonly string[], valueBytes: number): Scenario {
  return async (scene) => {
    await scene.start();
    const losses = ['n2', 'n3', 'n4', 'n5'].map((member) =>
      scene.lose(holders.includes(member) ? { from: member, to: 'n1' } : { from: 'n1', to: member }),
    );
    for (let at = 0; at < 768_000 / valueBytes; at += 1) {
      void scene.beginWrite('n1', `large.${at}`, 'v'.repeat(valueBytes), `${at}`);
    }
    await scene.pass(50);
    for (const member of ['n1', 'n2']) scene.host(member).vanish();
    for (const loss of losses) loss.end();
    scene.world.network.links.limit('n3', 1);
    await scene.expectService(['n3', 'n4', 'n5'], 5_000);
  };
}

/** The members change while only n3 has votes on 600 kB of writes. The transferred state crosses a link of 1 Mbit/s to n2. */
export const largeTransferOnASlowLink: Scenario = async (scene) => {
  await leaveVotesAtN3(scene);
  scene.world.network.links.limit('n2', 1);
  scene.change('n3', {});
  await scene.expectService(['n2', 'n3'], 1_000);
};

/**
 * The members change while n4 and n5 have votes on 600 kB of writes. n3 is needed, and its link carries that in 4.8 s.
 * All three lose patience and begin to end the epoch.
 */
export const rivalsOnASlowLink: Scenario = async (scene) => {
  await scene.start();
  const unreached = ['n2', 'n3'].map((to) => scene.lose({ from: 'n1', to }));
  const unheard = ['n4', 'n5'].map((from) => scene.lose({ from, to: 'n1' }));
  for (let at = 0; at < 20; at += 1) void scene.beginWrite('n1', `large.${at}`, 'v'.repeat(30_000), `${at}`);
  await scene.pass(50);
  for (const member of ['n1', 'n2']) scene.host(member).vanish();
  for (const loss of [...unreached, ...unheard]) loss.end();
  scene.world.network.links.limit('n3', 1);
  scene.change('n3', {});
};

/** The coordinator's clock is set back while it waits for pages of the others, so that they seem to be very quick. */
export const clockSetBackDuringAChange: Scenario = async (scene) => {
  await scene.start();
  const seals = scene.hold({ to: 'n1', kind: 'sealed' });
  scene.change('n1', {});
  await scene.untilMatched(seals);
  await scene.pass(10);
  const pages = scene.hold({ to: 'n1', kind: 'pulled' });
  seals.end();
  await scene.pass(20);
  scene.host('n1').jumpClock(-2_000);
  await scene.pass(200);
  pages.end();
  await scene.expectService(['n1', 'n2'], 1_000);
};

/**
 * n2 misses 1.8 MB, and returns on a link of 1 Mbit/s, which carries that in 14.4 s. Then its seal is needed for a change
 * of members. Its catch-up, its lists and its search for the transferred state all want the same values.
 */
export function changeWithOneBehindOnASlowLink(coordinator: string): Scenario {
  return async (scene) => {
    await scene.start();
    scene.host('n2').vanish();
    await scene.fill('missed', 60, 30_000);
    await scene.pass(100);
    scene.host('n1').vanish();
    scene.world.network.links.limit('n2', 1);
    await scene.restart('n2');
    scene.change(coordinator, {});
    await scene.expectService(['n2', 'n3'], 1_000);
  };
}

/** The members change while only n3 has votes on 600 kB of writes. n2's link drops to 1 Mbit/s under eight parts of them. */
export const linkThatSlowsDuringAChange: Scenario = async (scene) => {
  await leaveVotesAtN3(scene);
  scene.change('n3', {});
  await scene.until(() => [...scene.host('n2').disk.registers.keys()].filter(isOfEpochs).length > 7);
  scene.world.network.links.limit('n2', 1);
};

/** Starts the members. n1 dies, and leaves votes on 600 kB of writes at n3 alone. */
async function leaveVotesAtN3(scene: Scene): Promise<void> {
  await scene.start();
  const losses = [scene.lose({ from: 'n1', to: 'n2' }), scene.lose({ from: 'n3', to: 'n1' })];
  for (let at = 0; at < 20; at += 1) void scene.beginWrite('n1', `large.${at}`, 'v'.repeat(30_000), `${at}`);
  await scene.pass(50);
  scene.host('n1').vanish();
  for (const loss of losses) loss.end();
}
