import { BRANCHES, STEPS } from '../../src/points.ts';
import type { Dice } from './dice.ts';
import type { Host } from './host.ts';
import type { Life } from './life.ts';
import type { World } from './world.ts';

/** The steps of the members, and those of the simulated store. */
export const AIMED_POINTS = [...STEPS, 'erasing: partly done', 'erasing: complete'] as const;
export const ALL_POINTS = [...AIMED_POINTS, ...BRANCHES] as const;
export type AnyPoint = (typeof ALL_POINTS)[number];

export interface Points {
  readonly reached: ReadonlySet<AnyPoint>;
  readonly struck: ReadonlySet<AnyPoint>;
}

/** The share of the points that one run aims at. With all of them, no procedure would get beyond its first step. */
const TARGETED_SHARE = 0.2;
/** A short fault lets the procedure go on. A long one lasts while the others change the members again. */
const DURATIONS_MS = [100, 1_000, 5_000];

/** Kills, pauses or deafens members between the steps of their procedures. */
export class Aim {
  readonly points = { reached: new Set<AnyPoint>(), struck: new Set<AnyPoint>() };
  readonly #world: World;
  readonly #dice: Dice;
  readonly #targets: ReadonlySet<AnyPoint>;
  /** Ends each fault that still lasts. */
  readonly #mends = new Set<() => void>();
  #isOver = false;

  constructor(world: World, dice: Dice) {
    this.#world = world;
    this.#dice = dice;
    this.#targets = new Set(AIMED_POINTS.filter(() => dice.chance(TARGETED_SHARE)));
  }

  stop(): void {
    this.#isOver = true;
    for (const mend of this.#mends) mend();
  }

  onReached(life: Life, point: AnyPoint): void {
    const { hosts, faults, trace } = this.#world;
    // A point that the run has not met before is rare in it, and so worth a fault too.
    const isTarget = this.#targets.has(point) || (!this.points.reached.has(point) && isAimed(point));
    this.points.reached.add(point);
    // Faults that pile up leave no majority, and then nothing happens.
    if (this.#isOver || !isTarget || this.#mends.size > 1 || !this.#dice.chance(faults.aimedShare)) return;
    const [host, partner] = [life.address, life.partner].map((one) => hosts.find(({ address }) => address === one));
    if (host === undefined) return;
    trace.note(`${life} is struck at "${point}"`);
    this.points.struck.add(point);
    const forMs = this.#dice.wait(this.#dice.pick(DURATIONS_MS));
    const who = this.#dice.pick([[host], [host], [host, partner], [partner ?? host]]);
    for (const one of new Set(who)) if (one !== undefined) this.#strike(one, forMs);
  }

  #strike(host: Host, forMs: number): void {
    const { timeline, count, hosts, network } = this.#world;
    const kind = this.#dice.pick(['kill', 'kill', 'pause', 'deafness'] as const);
    count(`${kind} at a point`);
    let end: () => void;
    if (kind === 'kill') {
      host.vanish();
      end = () => hosts.includes(host) && host.comeBack();
    } else if (kind === 'pause') {
      host.pause();
      end = () => host.resume();
    } else end = network.interceptor.add('lose', { to: host.address }).end;
    const mend = () => this.#mends.delete(mend) && end();
    this.#mends.add(mend);
    timeline.plan(forMs, mend);
  }
}

function isAimed(point: AnyPoint): boolean {
  return AIMED_POINTS.some((one) => one === point);
}
