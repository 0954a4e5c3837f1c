import type { Scenario, Scene } from '../scene.ts';

/*
 * Scenarios about damaged blocks. n1 is the home.
 */

/** n1 and n3 choose a value that n2 does not hear of. Then n1 is cut off, and the block with n3's vote is damaged. */
async function damageTheOnlyVote(scene: Scene): Promise<void> {
  await scene.start();
  const losses = [scene.lose({ kind: 'pull' }), scene.lose({ from: 'n1', to: 'n2' })];
  await scene.write('n1', 'a', 'x');
  scene.isolate('n1');
  scene.host('n3').damageBlock();
  for (const loss of losses) loss.end();
}

/** n2 and n3 must not end the epoch, because neither can tell the next one of that value. */
export const changeOverADamagedVote: Scenario = async (scene) => {
  await damageTheOnlyVote(scene);
  scene.change('n2', { home: 'n2' });
  await scene.untilEpoch(1, 'n2', 'n3');
  await scene.read('n2', 'a');
};

/** The journal of n3 must not count towards the majority of a list. */
export const listOverADamagedVote: Scenario = async (scene) => {
  await damageTheOnlyVote(scene);
  await scene.list('n2');
};
