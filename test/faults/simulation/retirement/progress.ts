import type { Dice } from '../dice.ts';
import type { Host } from '../host.ts';
import type { World } from '../world.ts';
import { entriesOn } from './chosen-rules.ts';
import { drawClockError, retire } from './operator.ts';

/* Checks that retirement makes progress. */

/** The time that each step may take once the faults have stopped. */
const STEP_MAX_MS = 30_000;
const KEPT = { kind: 'keep', name: 'kept', keepMs: 1_000 } as const;

/** Returns the operations that the checker of majorities repeats, if the run retires names. */
export function retirementProbes(world: World, majority: readonly Host[], dice: Dice) {
  if (world.options.faults.retireMeanMs === 0) return [];
  const { rulesChecker, timeline } = world;
  const request = async (rule: Parameters<typeof retire>[2]) =>
    (await retire(world, dice.pick(majority), rule)).outcome === 'retired';
  // Each majority gets a new mark, because wrong clocks may have left an earlier one in the future.
  const kept = { ...KEPT, name: `kept-${Math.floor(timeline.nowMs)}` };
  let lastMark: number | undefined;
  const hasMoved = async () => {
    const mark = rulesChecker.markOf(kept.name);
    if (mark === undefined) return await request(kept);
    const isLater = mark !== lastMark;
    lastMark = mark;
    return isLater;
  };
  return [
    { what: 'requests to retire', attempt: () => request({ kind: 'name', name: `gone.${world.instant()}` }) },
    { what: 'moves of a mark', attempt: hasMoved },
  ].map((probe) => ({ ...probe, pauseMs: 1_000 }));
}

/** Once the faults have stopped, a new `keep` is accepted and its mark moves, although one wall clock stays wrong. */
export async function expectMovingMark(world: World, dice: Dice): Promise<void> {
  const { timeline, hosts, rulesChecker, flag } = world;
  const endMs = timeline.nowMs + STEP_MAX_MS;
  for (const { wallClock } of hosts) wallClock.set(0);
  let isAccepted = false;
  while (!isAccepted && timeline.nowMs < endMs) {
    let isOver = false;
    void retire(world, dice.pick(hosts), KEPT).then(({ outcome }) => {
      [isOver, isAccepted] = [true, outcome === 'retired'];
    });
    await timeline.pass(endMs, () => isOver);
  }
  const { member, wallClock } = dice.pick(hosts);
  const errorMs = drawClockError(dice);
  wallClock.set(errorMs);
  const wantedMs = (rulesChecker.markOf(KEPT.name) ?? Number.NaN) + 2_000;
  if (isAccepted && (await timeline.pass(endMs, () => (rulesChecker.markOf(KEPT.name) ?? 0) >= wantedMs))) return;
  const detail = isAccepted ? `the clock of ${member} is wrong by ${errorMs.toFixed(0)} ms` : 'no request succeeded';
  flag({ property: 'once faults stop, retiring succeeds and marks move', register: null, detail });
}

/** Waits until every member has applied the rules that are chosen now, and reports that it has erased their registers. */
export async function expectErasure({ timeline, hosts, votes, flag }: World): Promise<void> {
  const { entries } = votes.rules;
  const isBehind = ({ disk, process }: Host) =>
    Math.min(entriesOn(disk), process?.status().retirement?.erasedEntries ?? 0) < entries;
  const endMs = timeline.nowMs + STEP_MAX_MS;
  while (hosts.some(isBehind) && timeline.nowMs < endMs) await timeline.pass(timeline.nowMs + 100);
  for (const { member, disk } of hosts.filter(isBehind)) {
    const detail = `${member} has applied ${entriesOn(disk)} of ${entries} entries`;
    flag({ property: 'once faults stop, every member applies the rules and erases', register: null, detail });
  }
}
