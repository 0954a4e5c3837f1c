import type { Dice } from '../dice.ts';
import type { Host } from '../host.ts';
import type { World } from '../world.ts';

/** What each step of one member takes in addition, for as long as a run lasts. Nothing is lost by it. */
export interface Slowness {
  readonly diskMs?: number;
  /** The time to NATS and back. */
  readonly linkMs?: number;
  /** The length of a turn of the event loop. */
  readonly loopMs?: number;
}

/** The condition of each member, the home first. */
export type Conditions = readonly (Slowness | 'dead')[];

/** A disk counts as hung after 3 s, and a member as down if a round trip takes 3.5 s. */
const LONGEST_MS: Required<Slowness> = { diskMs: 2_500, linkMs: 1_500, loopMs: 1_500 };
const SHORTEST_MS = 5;
/** The part of a turn in which a member runs. */
const RUNNING_MS = 2;

/** Makes all members slow alike, or each in its own way. A minority may be dead. */
export function drawConditions(dice: Dice): Conditions {
  const members = dice.pick([3, 3, 5]);
  const draw = (): Slowness => {
    const kind = dice.pick(['diskMs', 'diskMs', 'linkMs', 'loopMs'] as const);
    // Half of the times are above a fifth of the longest.
    return { [kind]: Math.round(LONGEST_MS[kind] * (SHORTEST_MS / LONGEST_MS[kind]) ** (dice.next() ** 2)) };
  };
  const common = dice.chance(0.4) ? draw() : undefined;
  const dead = dice.chance(0.4) ? 1 + dice.below(members >> 1) : 0;
  const conditionOf = (at: number) => (at < dead ? 'dead' : (common ?? (dice.chance(0.6) ? draw() : {})));
  return dice.shuffle(Array.from({ length: members }, (_, at) => conditionOf(at)));
}

/**
 * Makes a member slow.
 * @returns a function that ends that.
 */
export function slowDown({ network, timeline, hosts }: World, host: Host, slowness: Slowness): () => void {
  const { diskMs = 0, linkMs = 0, loopMs = 0 } = slowness;
  let isSlow = true;
  host.disk.commitDelayMs = diskMs;
  network.links.delay(host.address, linkMs / 2);
  const turn = () => {
    if (!isSlow) return;
    host.pause();
    timeline.plan(loopMs, () => host.resume());
    timeline.plan(loopMs + RUNNING_MS, turn);
  };
  // Members that all ran at the same moment would hardly wait for each other.
  if (loopMs > 0) timeline.plan((loopMs * hosts.indexOf(host)) / hosts.length, turn);
  return () => {
    isSlow = false;
    host.disk.commitDelayMs = 0;
    network.links.delay(host.address, 0);
  };
}

/** Returns the longest round trip between two members. NATS may give a request to any member, so all count. */
export function roundTripMsOf(conditions: Conditions): number {
  const timesMs = conditions.map((one) => (one === 'dead' ? 0 : (one.linkMs ?? 0) + (one.loopMs ?? 0)));
  const [slowestMs = 0, nextMs = 0] = timesMs.toSorted((a, b) => b - a);
  return slowestMs + nextMs;
}

/** Returns the time of one vote of a majority. Slow disks outside the quickest majority must cost nothing. */
export function stepMsOf(conditions: Conditions): number {
  const disksMs = conditions.map((one) => (one === 'dead' ? Number.POSITIVE_INFINITY : (one.diskMs ?? 0)));
  return (disksMs.toSorted((a, b) => a - b)[conditions.length >> 1] ?? 0) + roundTripMsOf(conditions);
}
