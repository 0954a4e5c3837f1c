import { createHash } from 'node:crypto';
import { sleep } from '../../../../src/common/timing/timers.ts';
import type { Dice } from '../dice.ts';
import { withVirtualGlobals } from '../service/virtual-process.ts';
import { type Condition, DAMAGES } from './damage.ts';
import { LIVE_CHECKERS } from './live-checkers.ts';
import { type History, OperatedCluster, REST_MS } from './operated-cluster.ts';
import { checkKinship, checkLoss } from './recovery-checkers.ts';
import { OPERATOR, ToolsWorld } from './tools-world.ts';

export type DamageName = keyof typeof DAMAGES;
export const DAMAGE_NAMES = Object.keys(DAMAGES) as DamageName[];

interface Plan {
  readonly damage: DamageName;
  readonly ofCluster: History;
  readonly ofOther: History;
}

const SHORT = {
  ofCluster: { size: 3, steps: 0, hasObserver: true },
  ofOther: { size: 1, steps: 0, hasObserver: false },
};
/** The virtual time after which a run counts as stuck. */
const RUN_MAX_MS = 1_200_000;
const RECOVERIES = 8;

/**
 * Gives two clusters a history, damages one, runs the shipped tools, and checks their verdicts by the disks. Equal
 * arguments give equal runs.
 * @param damage makes it a short run with this damage, of three members and an observer.
 */
export async function simulateTools(seed: number, damage?: DamageName): Promise<ToolsWorld> {
  const world = new ToolsWorld(seed);
  const plan = damage === undefined ? drawPlan(world.dice) : { ...SHORT, damage };
  await runAsOperator(world, () => operate(world, plan));
  return world;
}

/** Runs the work of an operator in virtual time. An error of it is a violation. */
export async function runAsOperator(world: ToolsWorld, work: () => Promise<void>): Promise<void> {
  // The real function uses another thread, which virtual time would not wait for.
  crypto.subtle.digest = async (_, bytes) =>
    Uint8Array.from(
      createHash('sha256')
        .update(bytes as Uint8Array)
        .digest(),
    ).buffer;
  await withVirtualGlobals(async () => {
    let isOver = false;
    void world
      .spawn(OPERATOR)
      .call(work)
      .catch((error: unknown) => world.check('nothing is thrown', false, Object(error).stack))
      .finally(() => {
        isOver = true;
      });
    world.check('every tool ends', await world.timeline.pass(RUN_MAX_MS, () => isOver), world.log.at(-1));
  }).finally(() => Reflect.deleteProperty(crypto.subtle, 'digest'));
}

function drawPlan(dice: Dice): Plan {
  return {
    damage: dice.pick(DAMAGE_NAMES),
    ofCluster: {
      size: dice.pick([1, 2, 3, 3, 3, 3, 5]),
      steps: dice.pick([0, 1, 2, 3, 7]),
      hasObserver: dice.chance(0.75),
    },
    ofOther: { size: dice.pick([1, 3, 3]), steps: dice.pick([0, 0, 1, 2]), hasObserver: dice.chance(0.5) },
  };
}

async function operate(world: ToolsWorld, { damage, ofCluster, ofOther }: Plan): Promise<void> {
  const { dice } = world;
  await world.connect();
  const other = new OperatedCluster(world, 'b', ofOther.size);
  await other.live(ofOther);
  for (const machine of other.machines) machine.kill();
  await sleep(REST_MS);
  if (dice.chance(0.3)) world.nats.createStream();
  const cluster = new OperatedCluster(world, 'a', ofCluster.size);
  await cluster.live(ofCluster);
  world.count(`cluster: ${damage}`);
  const condition: Condition = await DAMAGES[damage](cluster, other);
  await sleep(dice.between(1_000, REST_MS));
  for (const check of LIVE_CHECKERS) {
    await Promise.all([condition.meanwhile?.(), sleep(dice.wait(150)).then(() => check(cluster, condition, other))]);
  }
  for (const machine of cluster.machines) machine.kill();
  for (let round = 0; round < RECOVERIES; round += 1) {
    await checkKinship(cluster, other);
    await checkLoss(cluster);
  }
}
