import type { Scenario } from '../scene.ts';

/*
 * Scenarios in which answers take seconds, and much happens meanwhile. n1 is the home. Holding `held` back holds the
 * answers to probes, which are behind the votes.
 */

/** The votes on the first fast accept of a process arrive during the first fast accept of the next one, which reaches nobody. */
export const votesAcrossARestart: Scenario = async (scene) => {
  await scene.start();
  const late = scene.hold({ to: 'n1', kind: ['fast-accepted', 'held'] });
  await scene.write('n1', 'a', 'x');
  await scene.restart('n1');
  const fastAccepts = scene.lose({ kind: 'fast-accept' });
  const second = scene.beginWrite('n1', 'b', 'y');
  await scene.untilMatched(fastAccepts);
  late.end();
  await scene.finish(second);
};

/** n3 has told n2 its floor several times. One such answer arrives after n2 has asked it in vain to raise the floor. */
export const reportAcrossAFloor: Scenario = async (scene) => {
  await scene.start();
  scene.host('n1').vanish();
  const late = scene.hold({ kind: 'floor' });
  await scene.untilMatched(late);
  const timely = scene.hold({ kind: 'floor' });
  await scene.untilMatched(timely);
  const raises = scene.lose({ kind: 'raise' });
  timely.end();
  await scene.untilMatched(raises);
  late.end();
  await scene.pass(200);
  await scene.write('n2', 'a', 'x');
};

/** The home still waits for its fast accept when that reaches n3, which has since helped to end the epoch without the home. */
export const votesAcrossASeal: Scenario = async (scene) => {
  await scene.start();
  scene.lose({ to: 'n1', kind: ['seal', 'requests', 'pull', 'held'] });
  scene.lose({ to: 'n2', kind: 'fast-accept' });
  const late = scene.hold({ to: 'n3', kind: 'fast-accept' });
  await scene.write('n1', 'a', 'x');
  const choice = scene.hold({ from: 'n2', to: 'n3', kind: 'prepare' });
  scene.change('n2', { home: 'n2' });
  await scene.untilMatched(choice);
  late.end();
  await scene.write('n1', 'a', 'x');
  choice.end();
  await scene.untilEpoch(1, 'n2', 'n3');
  await scene.write('n2', 'a', 'y');
};

/** The votes on a write arrive after its name was retired. */
export const votesAcrossARetirement: Scenario = async (scene) => {
  await scene.start();
  const late = scene.hold({ to: 'n1', kind: ['fast-accepted', 'held'] });
  await scene.write('n1', 'a', 'x');
  await scene.retire('n2', 'a');
  await scene.pass(1_000);
  late.end();
  await scene.pass(100);
};

/** The votes on one fast accept are lost. */
export const lostVotesOnAFastAccept: Scenario = async (scene) => {
  await scene.start();
  const votes = scene.lose({ kind: 'fast-accepted' });
  await scene.write('n1', 'a', 'x');
  votes.end();
  await scene.expectService(['n1', 'n2']);
};
