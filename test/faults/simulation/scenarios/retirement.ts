import { entriesOn } from '../retirement/chosen-rules.ts';
import type { Scenario, Scene } from '../scene.ts';

/*
 * Scenarios about retirement. n1 is the home, and a store erases a register as soon as it has applied its rule.
 */

const YEAR_MS = 365 * 86_400_000;
const KEEP = { kind: 'keep', name: 'pay', keepMs: 1_000 } as const;

/** Adds commits to the journals, so that no page has both an earlier commit and a later one. */
async function fillAPage(scene: Scene, member: string): Promise<void> {
  for (const index of [1, 2, 3, 4, 5, 6]) await scene.write(member, `filler.${index}`, 'v');
}

/** n1 and n2 choose a value for `a`, and n3 hears nothing of it. */
async function chooseWithoutN3(scene: Scene): Promise<void> {
  await scene.start();
  scene.isolate('n3');
  await scene.write('n1', 'a', 'x');
}

/** n2 crashes while it saves the rule. Then it answers a read together with n3. */
export const crashWhileSavingARule: Scenario = async (scene) => {
  await chooseWithoutN3(scene);
  const { disk } = scene.host('n2');
  const decides = scene.hold({ to: 'n2', kind: 'decide' });
  void scene.beginRetire('n1', 'a');
  await scene.untilMatched(decides);
  disk.commitDelayMs = 5_000;
  decides.end();
  await scene.pass(300);
  disk.commitDelayMs = 0;
  scene.isolate('n1');
  scene.lose({ kind: 'pull' });
  await scene.restart('n2');
  await scene.read('n3', 'a');
};

/** n3 has missed a value and its retirement, and proposes another value. */
export const writeAtAMemberWithoutTheRule: Scenario = async (scene) => {
  await chooseWithoutN3(scene);
  await scene.retire('n1', 'a');
  scene.lose({ from: 'n3', kind: 'pull' });
  scene.world.network.heal();
  await scene.write('n3', 'a', 'y');
};

/** n3 erases a chosen value after it has promised the floor of n2, and before n2 reads its journal. */
export const erasureBeforeAFloor: Scenario = async (scene) => {
  await scene.start();
  const hasRaisedFloor = () => scene.host('n2').writesInOneRoundTrip;
  scene.lose({ to: 'n2', kind: 'decide' });
  scene.lose({ from: 'n1', to: 'n2', kind: 'fast-accept' });
  const unheard = scene.lose({ from: 'n2', kind: 'pull' });
  await scene.write('n1', 'a', 'x');
  scene.host('n1').vanish();
  const promises = scene.duplicate({ from: 'n3', kind: 'floor' });
  await scene.untilMatched(promises);
  const pulls = scene.hold({ from: 'n2', kind: 'pull' });
  await fillAPage(scene, 'n3');
  void scene.beginRetire('n3', 'a');
  await scene.until(() => scene.host('n3').disk.erased.has('a'));
  scene.lose({ to: 'n2', kind: 'pulled', when: hasRaisedFloor });
  for (const interception of [unheard, pulls]) interception.end();
  await scene.until(hasRaisedFloor);
  await scene.write('n2', 'a', 'y');
};

/** n3 has missed a value and a change of members. The others erase the value just after n3 has begun to copy. */
export const erasureDuringATransfer: Scenario = async (scene) => {
  await chooseWithoutN3(scene);
  scene.change('n1', { home: 'n1' });
  await scene.untilEpoch(1, 'n1', 'n2');
  const isSealed = () => scene.host('n3').disk.isSealed;
  scene.lose({ from: 'n3', kind: 'pull', when: () => !isSealed() });
  const ends = scene.duplicate({ to: 'n3', kind: 'pulled' });
  scene.world.network.heal();
  await scene.untilMatched(ends);
  const pulls = scene.hold({ from: 'n3', kind: 'pull' });
  scene.lose({ to: 'n3', kind: 'decide' });
  await fillAPage(scene, 'n1');
  await scene.retire('n1', 'a');
  pulls.end();
  await scene.untilEpoch(1, 'n3');
};

/** The home has voted for a value. It erases that vote while another write of the register waits to be fast-proposed. */
export const erasureBeforeAFastAccept: Scenario = async (scene) => {
  await scene.start();
  scene.lose({ to: 'n1', kind: ['fast-accepted', 'decide'] });
  scene.lose({ from: 'n1', kind: ['prepare', 'pull'] });
  scene.lose({ from: 'n1', kind: 'query', register: 'a' });
  await scene.writeAndGiveUp('n1', 'a', 'x');
  const rule = scene.hold({ to: 'n1', kind: 'decide' });
  await scene.retire('n2', 'a');
  const first = scene.beginWrite('n1', 'b', 'x');
  await scene.pass(10);
  const second = scene.beginWrite('n1', 'a', 'y');
  await scene.pass(10);
  rule.end();
  await scene.finish(first, second);
};

/** n1 has a lone vote that was overruled. It ends the epoch with n2, which has erased the chosen value. */
export const changeAfterAnErasure: Scenario = async (scene) => {
  await scene.start();
  scene.isolate('n1');
  await scene.write('n1', 'a', 'y');
  await scene.write('n2', 'a', 'x');
  await scene.retire('n2', 'a');
  scene.lose({ from: 'n1', kind: 'pull' });
  scene.isolate('n3');
  scene.change('n2', { home: 'n2' });
  await scene.untilEpoch(1, 'n1', 'n2');
};

/**
 * A rule is chosen in the next epoch, and only n1 has applied it there. n3 copies it on its way to that epoch. Then n2,
 * which has missed the change, is asked for the same rule: it and n3 are still a majority of the old epoch.
 */
export const ruleInAnEndedEpoch: Scenario = async (scene) => {
  await scene.start();
  const joining = ['n4', 'n5', 'n6'];
  const add = joining.map((member) => scene.startLearner(member));
  await scene.pass(2_000);
  scene.lose({ to: ['n2', 'n3'], kind: ['decide', 'decided', 'moved'] });
  scene.lose({ from: ['n2', 'n3'], kind: 'prepare' });
  scene.lose({ to: 'n2', kind: 'seal' });
  scene.change('n1', { remove: ['n2'], add });
  await scene.untilEpoch(1, 'n1', ...joining);
  scene.lose({ from: joining, kind: 'pull' });
  scene.lose({ to: joining, kind: 'decide' });
  void scene.beginRetire('n1', 'a');
  await scene.until(() => entriesOn(scene.host('n1').disk) > 0);
  const hasCopied = () => entriesOn(scene.host('n3').disk) > 0;
  scene.duplicate({ from: 'n1', to: 'n3', kind: 'moved' });
  scene.lose({ from: 'n3', kind: 'pull', when: hasCopied });
  await scene.until(hasCopied);
  await scene.retire('n2', 'a');
  scene.isolate('n1');
  await scene.read('n4', 'a');
};

/** One wall clock is a year ahead when an operator asks for a `keep`. */
export const oneClockAhead: Scenario = async (scene) => {
  await scene.start();
  scene.host('n2').wallClock.set(YEAR_MS);
  await scene.retire('n1', KEEP);
  await scene.pass(2_000);
};

/** All wall clocks jump a year ahead while the members move a mark. */
export const allClocksJump: Scenario = async (scene) => {
  await scene.start();
  await scene.retire('n1', KEEP);
  for (const { wallClock } of scene.world.hosts) wallClock.set(YEAR_MS);
  await scene.pass(3_000);
};

/** A number that looks like a ULID of 1970. */
export const PADDED = `pay.${'17'.padStart(26, '0')}`;

/** n1 and n2 choose a value for a name that a strict mark leaves open. Then n2 answers a read together with n3. */
export const paddedNumberBelowAKeep: Scenario = async (scene) => {
  await scene.start();
  scene.isolate('n3');
  await scene.write('n1', PADDED, 'x');
  await scene.retire('n1', KEEP);
  scene.lose({ kind: 'pull' });
  scene.world.network.heal();
  scene.isolate('n1');
  await scene.restart('n2');
  await scene.read('n3', PADDED);
};
