import type { Scenario } from '../scene.ts';

/*
 * Scenarios about round 0. n1 is the home.
 */

/** The others accept a fast accept long before the home has saved it. A reader and a second writer come meanwhile. */
export const slowDiskAtTheHome: Scenario = async (scene) => {
  await scene.start();
  scene.lose({ kind: ['prepare', 'pull'] });
  scene.host('n1').disk.commitDelayMs = 3_000;
  const first = scene.beginWrite('n1', 'a', 'x');
  await scene.pass(50);
  await scene.finish(first, scene.beginRead('n2', 'a'));
  // The next write must not join the last round.
  await scene.pass(700);
  await scene.write('n1', 'a', 'y');
};

/** One fast accept has two registers, and the other members have promised a higher ballot for one of them. */
export const partlyRefusedFastAccept: Scenario = async (scene) => {
  await scene.start();
  scene.lose({ kind: ['accept', 'pull'] });
  scene.lose({ to: 'n1', kind: 'prepare' });
  await scene.write('n2', 'promised', 'x');
  // The two writes gather while the home saves an earlier one.
  scene.host('n1').disk.commitDelayMs = 100;
  const earlier = scene.beginWrite('n1', 'earlier', 'w');
  await scene.pass(20);
  await scene.finish(earlier, scene.beginWrite('n1', 'free', 'y'), scene.beginWrite('n1', 'promised', 'z'));
};

/** The answers to a fast accept arrive during the next fast accept, which reaches nobody. */
export const lateAnswersToAFastAccept: Scenario = async (scene) => {
  await scene.start();
  scene.lose({ kind: ['prepare', 'pull'] });
  const late = scene.hold({ kind: 'fast-accepted' });
  await scene.write('n1', 'a', 'x');
  const fastAccepts = scene.lose({ kind: 'fast-accept' });
  const second = scene.beginWrite('n1', 'b', 'y');
  await scene.untilMatched(fastAccepts);
  late.end();
  await scene.finish(second);
};

/** n3 misses one fast accept among others. */
export const missedFastAccept: Scenario = async (scene) => {
  await scene.start();
  await scene.write('n1', 'a', 'x');
  await scene.pass(3_000);
  const missed = scene.lose({ to: 'n3', kind: 'fast-accept' });
  await scene.write('n1', 'b', 'y');
  missed.end();
  await scene.write('n1', 'c', 'z');
};

/** n3 is asked for a list after it has missed a fast accept, and it cannot read any other journal. */
export const listAfterAMissedFastAccept: Scenario = async (scene) => {
  await scene.start();
  scene.isolate('n3');
  await scene.write('n1', 'a', 'x');
  await scene.list('n3');
};
