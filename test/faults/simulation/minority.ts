import { DEFAULT_SETTINGS } from '../../../src/common/settings.ts';
import { Client } from './client.ts';
import { Dice } from './dice.ts';
import type { Host } from './host.ts';
import { Lister, PAGE_PAUSE_MAX_MS } from './lister.ts';
import { Mishaps } from './mishaps.ts';
import { NO_FAULTS, type Options } from './options.ts';
import { Operator } from './retirement/operator.ts';
import { play, type Scene } from './scene.ts';
import type { Run } from './simulate.ts';

const ROUNDS = 2;
/** A slow link in the majority is still a good one: it loses nothing. */
const SLOW_MAJORITY_SHARE = 0.5;

/**
 * Runs a cluster whose minority never stops failing. In each round, faults first strike any members. Then a random
 * majority is mended and must serve, while the other members fail in further ways. Names are retired if the seed is a multiple of 3. Equal seeds give equal runs.
 */
export function simulateMinority(seed: number, hasRegions = false): Promise<Run> {
  const dice = new Dice(seed ^ 0x3140717);
  const world: Partial<Options> = {
    seed,
    members: dice.pick([3, 3, 5]),
    jitterMs: dice.pick([0.5, 2, 10]),
    wayMs: dice.pick([[0, 0] as const, [0, 0] as const, [20, 20] as const]),
    readShare: 0.35,
    pauseMaxMs: 1_000,
    faults: seed % 3 === 0 ? { ...NO_FAULTS, retireMeanMs: 1_500 } : NO_FAULTS,
    settings: { ...DEFAULT_SETTINGS, homeAwayMs: dice.pick([0, 2_000, DEFAULT_SETTINGS.homeAwayMs]) },
  };
  const spread = hasRegions ? { ...world, regions: 3 } : world;
  return play((scene) => playRounds(scene, dice), spread, {}, dice.fork());
}

async function playRounds(scene: Scene, dice: Dice): Promise<void> {
  const { world } = scene;
  await scene.start();
  let isOver = false;
  const operator = new Operator(world, new Dice(world.options.seed ^ 0x4e7));
  operator.start();
  const register = () => (isOver ? undefined : operator.nameOf(Math.floor(world.timeline.nowMs / 500) + dice.below(3)));
  for (const name of ['c2', 'c3']) void new Client(world, name, dice.fork()).work(register);
  void new Lister(world, 'l2', dice.fork(), PAGE_PAUSE_MAX_MS).work(
    () => isOver,
    (listing) => scene.listings.push(listing),
  );
  const mishaps = new Mishaps(scene, dice.fork());
  for (let round = 0; round < ROUNDS && !isOver; round += 1) {
    for (let steps = 1 + dice.below(5); steps > 0; steps -= 1) await mishaps.disturb();
    isOver = !(await checkAMajority(scene, dice, mishaps));
  }
  isOver = true;
  operator.stop();
}

/** Mends a random majority, and has the checker watch it while the others fail. Returns whether it served. */
async function checkAMajority(scene: Scene, dice: Dice, mishaps: Mishaps): Promise<boolean> {
  const { hosts, timeline } = scene.world;
  const minority = dice.shuffle(hosts);
  const majority = minority.splice(0, Math.floor(hosts.length / 2) + 1);
  for (const host of majority) mishaps.mend(host, dice.chance(SLOW_MAJORITY_SHARE));
  let isWatched = true;
  const keepFailing = (host: Host, meanMs: number) => {
    if (!isWatched) return;
    if (dice.chance(0.7)) mishaps.mend(host, false);
    mishaps.strike(host);
    timeline.plan(dice.wait(meanMs), () => keepFailing(host, meanMs));
  };
  for (const host of minority) {
    const meanMs = dice.pick([300, 2_000, 60_000]);
    // Half of them die for good, at a moment when the majority may have come to rely on them.
    if (dice.chance(0.5)) timeline.plan(dice.wait(300), () => isWatched && host.vanish());
    else keepFailing(host, meanMs);
  }
  if (dice.chance(0.4)) timeline.plan(dice.wait(1_000), () => isWatched && mishaps.changeHome());
  const hasServed = await scene.expectService(
    majority.map(({ member }) => member),
    dice.between(1_000, 6_000),
  );
  isWatched = false;
  for (const host of hosts) mishaps.mend(host, false);
  return hasServed;
}
