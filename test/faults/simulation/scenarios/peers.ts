import type { Scenario } from '../scene.ts';

/*
 * Scenarios about what members remember of each other.
 */

/** n2 restarts, and asks n1 while n1 is still saving the record of the new process. */
export const restartBesideASlowDisk: Scenario = async (scene) => {
  await scene.start();
  scene.host('n1').disk.commitDelayMs = 1_000;
  await scene.restart('n2');
  await scene.read('n2', 'a');
};

/** n3 learns of a commit of n2 by a heartbeat, and is stopped before its next heartbeat. */
export const stopAfterAHeartbeat: Scenario = async (scene) => {
  await scene.start();
  scene.lose({ from: 'n2', to: 'n3' });
  await scene.write('n1', 'a', 'x');
  await scene.pass(100);
  const heartbeat = scene.hold({ from: 'n2', to: 'n3', kind: 'heartbeat' });
  await scene.untilMatched(heartbeat);
  heartbeat.end();
  await scene.pass(3);
  scene.host('n3').leave();
  await scene.until(() => scene.host('n3').state === 'down');
};

/** n2 comes back on an old copy of its disk. Only heartbeats have told its peers of a later commit. */
export const oldCopyAfterHeartbeats: Scenario = async (scene) => {
  await scene.start();
  const n2 = scene.host('n2');
  n2.copyDisk();
  const others = scene.lose({ from: 'n2', except: ['heartbeat', 'welcome'] });
  await scene.write('n1', 'a', 'x');
  await scene.pass(2_500);
  n2.comeBackOnOldCopy();
  others.end();
  await scene.until(() => n2.state === 'serving');
};

/**
 * Of five members, n1 and n5 have never met. A new store of another cluster greets n1 as n5. Afterwards the real n5 hears
 * n1, and is needed for a majority.
 */
export const namesakeOfAMemberNeverMet: Scenario = async (scene) => {
  const { network } = scene.world;
  network.cut(['n1'], ['n5']);
  await scene.start();
  scene.startStranger('n5');
  await scene.pass(1_000);
  network.heal();
  network.cut(['n5'], ['n1'], true);
  await scene.expectService(['n3', 'n4', 'n5'], 3_000);
};
