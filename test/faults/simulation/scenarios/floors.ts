import type { Scenario, Scene } from '../scene.ts';

/*
 * Scenarios about floors. n1 is the home, and n2 leads in place of it.
 */

function untilFloorRaised(scene: Scene): Promise<void> {
  return scene.until(() => scene.host('n2').writesInOneRoundTrip, 5_000);
}

/** A fast accept of the home reaches n3 after n3 has raised its floor. */
export const lateFastAcceptBelowTheFloor: Scenario = async (scene) => {
  await scene.start();
  scene.lose({ from: 'n1', kind: ['fast-accept', 'prepare'] });
  const late = scene.hold({ from: 'n1', to: 'n3', kind: 'fast-accept' });
  await scene.write('n1', 'a', 'x');
  scene.host('n1').vanish();
  await untilFloorRaised(scene);
  late.end();
  await scene.pass(50);
  await scene.write('n2', 'a', 'y');
};

/** The home and n3 choose a value, and the home dies before anybody knows. n2 raises the floor, and gets another value. */
function chosenWithoutTheActingLeader(lost: 'pull' | 'query'): Scenario {
  return async (scene) => {
    await scene.start();
    scene.lose({ to: 'n2', kind: 'fast-accept' });
    scene.lose({ to: 'n1', kind: 'fast-accepted' });
    scene.lose({ from: 'n1', kind: 'prepare' });
    scene.lose({ kind: lost });
    await scene.write('n1', 'a', 'x');
    scene.host('n1').vanish();
    await untilFloorRaised(scene);
    await scene.write('n2', 'a', 'y');
  };
}

/** n2 cannot read the journal with the vote. */
export const unreadJournal = chosenWithoutTheActingLeader('pull');
/** n2 reads the vote in the journal, and cannot settle it by a read. */
export const undecidedVoteInAJournal = chosenWithoutTheActingLeader('query');

/** n3 alone has accepted a value, and n2 has read the register as empty, before n2 raises the floor with n3. */
export const voteThatAReadFoundEmpty: Scenario = async (scene) => {
  await scene.start();
  scene.lose({ to: 'n2', kind: 'fast-accept' });
  scene.lose({ from: 'n3', kind: 'held' });
  // The home crashes before it has saved its own vote.
  scene.host('n1').disk.commitDelayMs = 100;
  const write = scene.beginWrite('n1', 'a', 'x');
  await scene.pass(20);
  scene.host('n1').disk.commitDelayMs = 0;
  await scene.restart('n1');
  await scene.finish(write);
  await scene.pass(4_000);
  scene.host('n1').vanish();
  await untilFloorRaised(scene);
  await scene.write('n2', 'a', 'y');
};

/** The home has promised the floor of n2, and gets two writes of one register. No round comes to an end. */
export const homeBelowItsOwnFloor: Scenario = async (scene) => {
  await scene.start();
  scene.lose({ kind: ['probe', 'charge', 'prepare'] });
  scene.lose({ from: 'n1', kind: 'raise' });
  await untilFloorRaised(scene);
  // The first round would give the register a state at the home, so its disk is slow.
  scene.host('n1').disk.commitDelayMs = 5_000;
  await scene.writeAndGiveUp('n1', 'a', 'x');
  await scene.write('n1', 'a', 'y');
};
