import type { Scenario, Scene } from '../scene.ts';
import { overruleLoneVote } from './rounds.ts';

/*
 * Scenarios about changes of members. n1 is the home of the first epoch.
 */

/** Lets a member begin a change, and waits until it has sealed its store. */
async function beginChange(scene: Scene, coordinator: string, home: string): Promise<void> {
  scene.change(coordinator, { home });
  await scene.until(() => scene.host(coordinator).disk.isSealed);
}

/** n2 becomes the home. Both the old home and the new one get a write afterwards. */
export const newHome: Scenario = async (scene) => {
  await scene.start();
  scene.change('n2', { home: 'n2' });
  await scene.untilEpoch(1, 'n1', 'n2', 'n3');
  await scene.write('n1', 'a', 'x');
  await scene.write('n2', 'b', 'y');
};

/** The member that ends an epoch crashes before it has proposed the next one. */
export const crashOfTheCoordinator: Scenario = async (scene) => {
  await scene.start();
  const prepares = scene.lose({ kind: 'prepare' });
  scene.change('n2', { home: 'n2' });
  await scene.untilMatched(prepares);
  scene.host('n2').crash();
};

/** The old home fast-proposes a register after the others were sealed and compared. One of them has restarted since. */
export const fastAcceptAfterTheSeal: Scenario = async (scene) => {
  await scene.start();
  scene.world.network.cut(['n1'], ['n2']);
  scene.lose({ to: 'n1', kind: 'seal' });
  const prepares = scene.lose({ kind: 'prepare' });
  scene.change('n2', { home: 'n2' });
  await scene.untilMatched(prepares);
  await scene.restart('n3');
  await scene.write('n1', 'a', 'x');
  scene.isolate('n1');
  prepares.end();
  await scene.untilEpoch(1, 'n2', 'n3');
  await scene.write('n2', 'a', 'y');
};

/**
 * n1 and n2 choose two registers, and only n1 knows that they did. The epoch ends without n1. Then n3, which has heard of
 * neither register, is the home and gets writes of both.
 */
async function changeAfterUnannouncedChoices(scene: Scene, coordinator: string): Promise<void> {
  const pulls = scene.lose({ kind: 'pull' });
  scene.lose({ from: 'n1', to: 'n3' });
  await scene.write('n1', 'a', 'x');
  // A restart keeps the next fast accept from announcing the first one.
  await scene.restart('n1');
  await scene.write('n1', 'b', 'x');
  scene.isolate('n1');
  await beginChange(scene, coordinator, 'n3');
  pulls.end();
  await scene.untilEpoch(1, 'n2', 'n3');
  await scene.finish(scene.beginWrite('n3', 'a', 'y'), scene.beginWrite('n3', 'b', 'y'));
}

/** The member that ends the epoch is the only one left with votes for the chosen values. */
export const changeByTheOnlyVoter: Scenario = async (scene) => {
  await scene.start();
  await changeAfterUnannouncedChoices(scene, 'n2');
};

/** The member that ends the epoch has no vote for the chosen values, and its requests to seal get lost. */
export const changeWithLostSeals: Scenario = async (scene) => {
  await scene.start();
  scene.lose({ kind: 'seal' });
  await changeAfterUnannouncedChoices(scene, 'n3');
};

/** The two sealed members have voted for different values. The higher vote was chosen, which neither knows. */
export const changeAfterTwoVotes: Scenario = async (scene) => {
  await scene.start();
  const pulls = scene.lose({ kind: 'pull' });
  await overruleLoneVote(scene);
  scene.isolate('n2');
  await beginChange(scene, 'n3', 'n3');
  pulls.end();
  await scene.untilEpoch(1, 'n1', 'n3');
};

/**
 * n3 is the home, votes alone, and misses a change of members. After its return, the new home gets another value chosen at
 * a lower ballot.
 */
export const returnWithAnOverruledVote: Scenario = async (scene) => {
  await scene.start();
  scene.change('n3', { home: 'n3' });
  await scene.untilEpoch(1, 'n1', 'n2', 'n3');
  scene.isolate('n3');
  await scene.write('n3', 'a', 'x');
  scene.change('n1', { home: 'n1' });
  await scene.untilEpoch(2, 'n1', 'n2');
  scene.lose({ from: 'n3', kind: 'pulled' });
  scene.world.network.heal();
  await scene.untilEpoch(2, 'n3');
  scene.isolate('n3');
  await scene.write('n1', 'a', 'y');
};

/** The learner n5 adopts the lone vote of n4, and both are killed. n5 returns once a later epoch has dropped that vote. */
export const interruptedCopy: Scenario = async (scene) => {
  await scene.start();
  const added = scene.startLearner('n5');
  const [n4, n5] = [scene.host('n4'), scene.host('n5')];
  const fromOthers = scene.lose({ to: 'n5', from: ['n1', 'n2', 'n3'] });
  const fromDonor = scene.lose({ to: 'n5' });
  scene.change('n1', { add: [added], home: 'n4' });
  await scene.untilEpoch(1, 'n1', 'n2', 'n3', 'n4');
  scene.lose({ from: 'n4', to: ['n1', 'n2', 'n3'] });
  await scene.write('n4', 'a', 'x');
  fromDonor.end();
  await scene.until(() => n5.disk.registers.has('a'));
  for (const host of [n4, n5]) host.vanish();
  scene.change('n1', { home: 'n1' });
  await scene.untilEpoch(2, 'n1', 'n2', 'n3');
  fromOthers.end();
  n5.comeBack();
  await scene.untilEpoch(2, 'n5');
};

/** n3 misses the first write of an epoch, and restarts before it has read any journal there. */
export const missedFirstWrite: Scenario = async (scene) => {
  await scene.start();
  scene.lose({ to: 'n3', kind: ['pulled', 'fast-accept'] });
  scene.change('n2', { home: 'n2' });
  await scene.untilEpoch(1, 'n1', 'n2', 'n3');
  await scene.write('n2', 'a', 'x');
  await scene.restart('n3');
};

/** n4 replaces n1, and decides a register with n3. Then n1 lists: it and n2 are still a majority of the old epoch. */
export const listInAnEndedEpoch: Scenario = async (scene) => {
  await scene.start();
  const n4 = scene.startLearner('n4');
  await scene.pass(2_000);
  const { network } = scene.world;
  network.cut(['n1'], ['n3', 'n4']);
  scene.lose({ to: 'n2', kind: ['decide', 'moved'] });
  scene.lose({ from: 'n2', kind: 'seal' });
  scene.change('n3', { remove: ['n1'], add: [n4], home: 'n3' });
  await scene.untilEpoch(1, 'n3');
  network.cut(['n2'], ['n3', 'n4']);
  await scene.untilEpoch(1, 'n4');
  await scene.write('n3', 'a', 'x');
  await scene.list('n1');
};
