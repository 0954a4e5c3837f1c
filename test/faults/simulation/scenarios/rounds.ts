import type { Scenario, Scene } from '../scene.ts';

/*
 * Scenarios about the two phases of Paxos, reads, and the answers to clients. n1 is the home. Most of them lose the pulls
 * of journals, because a member that catches up would finish the register by itself.
 */

/** Leaves register `a` with a vote for `x` at n1 alone, and `y` chosen by n2 and n3. Only n2 knows that it is. */
export async function overruleLoneVote(scene: Scene): Promise<void> {
  scene.isolate('n1');
  await scene.write('n1', 'a', 'x');
  const decides = scene.lose({ kind: 'decide' });
  await scene.write('n2', 'a', 'y');
  decides.end();
}

/** A round finds two votes, and the higher one was chosen. Its acceptor has restarted since. */
export const roundAfterAnUnannouncedChoice: Scenario = async (scene) => {
  await scene.start();
  scene.lose({ kind: 'pull' });
  await overruleLoneVote(scene);
  scene.isolate('n2');
  await scene.restart('n3');
  // The next write must not join the first fast accept.
  await scene.pass(1_000);
  await scene.write('n1', 'a', 'z');
};

/** A member catches up that has voted for another proposal than the chosen one. */
export const catchUpAfterAnOverruledVote: Scenario = async (scene) => {
  await scene.start();
  await overruleLoneVote(scene);
};

/** An accept arrives after its acceptor has promised a higher ballot, and has restarted. */
export const lateAccept: Scenario = async (scene) => {
  await scene.start();
  scene.lose({ kind: ['pull', 'fast-accept', 'accept'] });
  scene.world.network.cut(['n1'], ['n2']);
  const late = scene.hold({ from: 'n2', to: 'n3', kind: 'accept' });
  const first = scene.beginWrite('n2', 'a', 'x');
  await scene.untilMatched(late);
  scene.lose({ from: 'n2', kind: 'prepare' });
  await scene.finish(first, scene.beginWrite('n1', 'a', 'y'));
  await scene.restart('n3');
  late.end();
  await scene.pass(100);
};

/** A promise arrives during the next round of its proposer. Another value was chosen meanwhile. */
export const latePromise: Scenario = async (scene) => {
  await scene.start();
  scene.lose({ to: 'n2', kind: ['requests', 'pulled'] });
  const late = scene.hold({ to: 'n2', kind: 'promised' });
  const first = scene.beginWrite('n2', 'a', 'x');
  await scene.untilMatched(late);
  scene.lose({ from: 'n2', kind: ['prepare', 'accept'] });
  await scene.write('n3', 'a', 'y');
  await scene.pass(1.25 * scene.world.options.settings.phaseTimeoutMs);
  late.end();
  await scene.finish(first);
};

/** Of five members, only n3 hears the proposers, and each of its answers arrives twice. */
export const duplicatedAnswers: Scenario = async (scene) => {
  await scene.start();
  scene.lose({ to: ['n1', 'n2', 'n4', 'n5'], kind: ['requests', 'fast-accept'] });
  scene.duplicate({ from: 'n3', kind: ['replies', 'fast-accepted'] });
  await scene.finish(scene.beginWrite('n1', 'a', 'x'), scene.beginWrite('n2', 'b', 'y'));
};

/** A write is chosen, and its proposer never hears of it. */
export const lostVotes: Scenario = async (scene) => {
  await scene.start();
  scene.lose({ to: 'n2', kind: ['accepted', 'decided', 'decide', 'pulled'] });
  await scene.write('n2', 'a', 'x');
};

/** A client sends its write again, and then another value with the same operation id. */
export const repeatedOperation: Scenario = async (scene) => {
  await scene.start();
  for (const value of ['x', 'x', 'y']) await scene.write('n1', 'a', value, 'one operation');
};

/** A reader meets a vote that only the home has. */
export const readOfALoneVote: Scenario = async (scene) => {
  await scene.start();
  scene.lose({ from: 'n1', kind: ['fast-accept', 'prepare'] });
  await scene.write('n1', 'a', 'x');
  await scene.read('n1', 'a');
};

/** A second read comes while the answers to the first one are on their way. */
export const readDuringARead: Scenario = async (scene) => {
  await scene.start();
  const answers = scene.hold({ kind: 'held' });
  const first = scene.beginRead('n2', 'a');
  await scene.untilMatched(answers);
  const second = scene.beginRead('n2', 'a');
  await scene.pass(20);
  answers.end();
  await scene.finish(first, second);
};

/** A read finds the members divided, and its round finds nothing. A second read comes while that round is under way. */
export const readDuringARound: Scenario = async (scene) => {
  await scene.start();
  scene.lose({ kind: 'pull' });
  scene.lose({ from: 'n1', kind: ['fast-accept', 'prepare'] });
  await scene.write('n1', 'a', 'x');
  scene.lose({ to: 'n3', kind: 'query' });
  scene.lose({ to: 'n1', kind: 'prepare' });
  const promises = scene.hold({ kind: 'promised' });
  const first = scene.beginRead('n2', 'a');
  await scene.untilMatched(promises);
  const second = scene.beginRead('n2', 'a');
  await scene.pass(3 * scene.world.options.settings.readGraceMs);
  promises.end();
  await scene.finish(first, second);
};
