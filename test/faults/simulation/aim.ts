import { BRANCHES, STEPS } from '../../../src/common/points.ts';
import { NO_EPOCH } from '../../../src/protocol/epochs.ts';
import type { Dice } from './dice.ts';
import type { Host } from './host.ts';
import type { LearnerOperator } from './learner-operator.ts';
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

/** The share of its candidates that one run aims at. With all of them, no procedure would get beyond its first step. */
const TARGETED_SHARE = 0.3;
/** A point counts as rare until a run has reached it this often. */
const RARE_TIMES = 1.5;
const DURATIONS_MS = [100, 1_000, 3_000];
const ASK_DELAY_MS = 300;
const ASKS_MAX = 10;

/** Kills, pauses or deafens members between the steps of their procedures. */
export class Aim {
  readonly points = { reached: new Set<AnyPoint>(), struck: new Set<AnyPoint>() };
  readonly #world: World;
  readonly #dice: Dice;
  readonly #operator: LearnerOperator;
  readonly #targets: ReadonlySet<AnyPoint>;
  /** Ends each fault that still lasts. */
  readonly #mends = new Set<() => void>();
  /** How often each point was reached, by learners and by voters. */
  readonly #times = new Map<string, number>();
  #isOver = false;

  constructor(world: World, dice: Dice, operator: LearnerOperator) {
    this.#operator = operator;
    this.#world = world;
    this.#dice = dice;
    const candidates = AIMED_POINTS.filter((point) => !this.#isFocused || /^(copying|entering)/.test(point));
    this.#targets = new Set(candidates.filter(() => dice.chance(TARGETED_SHARE)));
  }

  stop(): void {
    this.#isOver = true;
    for (const mend of this.#mends) mend();
  }

  onReached(life: Life, point: AnyPoint): void {
    const { hosts, faults, trace } = this.#world;
    this.points.reached.add(point);
    if (this.#isOver || !isAimed(point) || !this.#dice.chance(faults.aimedShare * this.#weightOf(life, point))) return;
    const [host, partner] = [life.address, life.partner].map((one) => hosts.find(({ address }) => address === one));
    if (host === undefined) return;
    trace.note(`${life} is struck at "${point}"`);
    this.points.struck.add(point);
    const who = this.#dice.pick([[host], [host, partner], [host, partner], [partner ?? host]]);
    const ends = [...new Set(who)].flatMap((one) => (one === undefined ? [] : [this.#strike(one)]));
    const mend = () => {
      if (this.#mends.delete(mend)) for (const end of ends) end();
    };
    this.#mends.add(mend);
    if (this.#dice.chance(life.epoch === NO_EPOCH ? 0.8 : 0.4)) this.#changeWithout(who, mend);
    else this.#world.timeline.plan(this.#dice.wait(this.#dice.pick(DURATIONS_MS)), mend);
  }

  get #isFocused(): boolean {
    return this.#world.options.aimsAtLearners === true;
  }

  /** Counts a visit of a point, and returns how much a fault there is worth, from 0 to 1. */
  #weightOf(life: Life, point: AnyPoint): number {
    const isLearner = life.epoch === NO_EPOCH;
    if (this.#isFocused) return isLearner && this.#targets.has(point) && this.#mends.size === 0 ? 1 : 0;
    const times = (this.#times.get(`${point} ${isLearner}`) ?? 0) + 1;
    this.#times.set(`${point} ${isLearner}`, times);
    // Faults that pile up leave no majority, and then nothing happens. But a rare point is worth one.
    if (this.#mends.size > (times === 1 ? 3 : 1)) return 0;
    return this.#targets.has(point) && this.#mends.size === 0 ? 1 : Math.min(1, RARE_TIMES / times) ** 3;
  }

  /** @returns a function that ends the fault. */
  #strike(host: Host): () => void {
    const { count, hosts, network } = this.#world;
    const kind = this.#dice.pick(['kill', 'kill', 'pause', 'deafness'] as const);
    count(`${kind} at a point`);
    if (kind === 'deafness') return network.interceptor.add('lose', { to: host.address }).end;
    if (kind === 'pause') {
      host.pause();
      return () => host.resume();
    }
    host.vanish();
    return () => hosts.includes(host) && host.comeBack();
  }

  /**
   * An operator notices the fault, and tries again with a learner, or makes another member the home. The fault lasts until
   * the members have changed, if that is soon.
   */
  #changeWithout(struck: readonly (Host | undefined)[], mend: () => void): void {
    const { hosts, roster, timeline } = this.#world;
    const { epoch } = roster;
    const isRetried = struck.some(
      (host) => host !== undefined && this.#dice.chance(0.6) && this.#operator.tryAgain(host),
    );
    const ask = (left: number) => {
      if (roster.epoch > epoch || left === 0 || this.#isOver) return mend();
      const { life, process, member } = this.#dice.pick(hosts);
      const isSpared = !struck.some((host) => host?.member === member);
      if (isSpared && !isRetried)
        life?.enter(() => void process?.change(life.epoch, { remove: [], add: [], home: member }));
      timeline.plan(ASK_DELAY_MS, () => ask(left - 1));
    };
    timeline.plan(ASK_DELAY_MS, () => ask(ASKS_MAX));
  }
}

function isAimed(point: AnyPoint): boolean {
  return AIMED_POINTS.some((one) => one === point);
}
