import type { Scenario } from '../scene.ts';

/*
 * Scenarios about passed writes. Each member is in a region of its own, and n1 is the home.
 */

/** n3 accepts the fast accept of its write, and the home crashes before it has saved its own vote. */
export const fastProposerLosesItsVote: Scenario = async (scene) => {
  await scene.start();
  await scene.pass(1_100);
  scene.lose({ to: 'n2', kind: 'fast-accept' });
  scene.host('n1').disk.commitDelayMs = 3_000;
  const write = scene.beginWrite('n3', 'a', 'x');
  await scene.pass(100);
  scene.host('n1').crash();
  await scene.finish(write);
};

/** The home fast-proposes a passed write while its acceptor is about to promise a round of n2, and so rejects its own fast accept. */
export const fastProposerRejectsItsFastAccept: Scenario = async (scene) => {
  await scene.start();
  await scene.pass(1_100);
  scene.lose({ kind: 'pull' });
  scene.lose({ from: 'n2', to: 'n3' });
  const passOfN2 = scene.lose({ from: 'n2', kind: 'pass' });
  const prepare = scene.hold({ from: 'n2', to: 'n1', kind: 'prepare' });
  const rival = scene.beginWrite('n2', 'a', 'y');
  await scene.untilMatched(passOfN2);
  await scene.untilMatched(prepare);
  // The prepare waits in the home's inbox behind a slow commit, so its store still lacks the register.
  scene.host('n1').disk.commitDelayMs = 100;
  const earlier = scene.beginWrite('n1', 'earlier', 'w');
  await scene.pass(20);
  prepare.end();
  await scene.pass(20);
  await scene.finish(earlier, rival, scene.beginWrite('n3', 'a', 'x'));
};
