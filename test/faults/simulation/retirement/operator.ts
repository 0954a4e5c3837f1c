import type { RetireResult } from '../../../../src/common/contract/retirement.ts';
import type { Dice } from '../dice.ts';
import type { RetireCall, Rule } from '../history/history.ts';
import { timeOf, ulidOf } from '../history/retirement.ts';
import type { Host } from '../host.ts';
import type { World } from '../world.ts';
import { START_MS } from './wall-clock.ts';

/** The name below which registers have a time. */
const TIMED = 'pay';
/** The name whose time mark is requested in the wider form, as an import of an earlier release's rules does. */
const WIDE = 'wide';
const YEAR_MS = 365 * 86_400_000;
/** The number of latest operations whose registers an operator picks from. */
const RECENT = 30;

/** Sends a request to retire to a member, and waits for the outcome or a timeout. */
export function retire(world: World, { life, process, member }: Host, rule: Rule): Promise<RetireCall> {
  const { network, timeline, trace, options, rulesChecker, count } = world;
  const call: RetireCall = { rule, invokedAt: world.instant() };
  rulesChecker.requests.push(call);
  trace.note(`${member} is asked to retire ${JSON.stringify(rule)}`);
  return new Promise((resolve) => {
    const end = ({ outcome }: Pick<RetireResult, 'outcome'>) => {
      if (call.outcome !== undefined || outcome === 'dry-run') return;
      timeline.cancel(timer);
      call.outcome = outcome;
      call.returnedAt = world.instant();
      count(`request to retire: ${outcome}`);
      trace.note(`${member} was asked to retire ${JSON.stringify(rule)}: ${outcome}`);
      resolve(call);
    };
    const timer = timeline.plan(options.settings.operationTimeoutMs + 500, () => end({ outcome: 'unknown' }));
    const serve = () => process?.retire(rule, (result) => life?.isTurnOn() && network.carryOnce(() => end(result)));
    network.carryOnce(() => life?.enter(serve));
  });
}

/** Returns by how much a wall clock is wrong: by seconds, or by up to a year. */
export function drawClockError(dice: Dice): number {
  return dice.between(-1, 1) * dice.pick([0, 2_000, 2_000, 60_000, YEAR_MS]);
}

/** Returns a name with a ULID. Some have a padded number instead, which only a wider mark takes for a time. */
function timedName(timeMs: number, index: number): string {
  if (index % 15 !== 0) return `${TIMED}.${ulidOf(timeMs, index)}`;
  return `${index % 2 === 0 ? TIMED : WIDE}.${ulidOf(0, index)}`;
}

/** Retires the registers that clients are working on, at any moment and at any member. */
export class Operator {
  readonly #world: World;
  readonly #dice: Dice;
  /** The name of each register with a time. */
  readonly #timed = new Map<number, string>();
  #recent: readonly number[] = [0];
  #isOver = false;

  constructor(world: World, dice: Dice) {
    this.#world = world;
    this.#dice = dice;
  }

  /** Names the register of a client's next operation. If names are retired, every third one has a time, or looks so. */
  nameOf(index: number): string {
    const { options, timeline } = this.#world;
    this.#recent = [...this.#recent.slice(1 - RECENT), index];
    if (options.faults.retireMeanMs === 0 || index % 3 !== 0) return `register.${index}`;
    const name = this.#timed.get(index) ?? timedName(START_MS + timeline.nowMs - 1_000, index);
    this.#timed.set(index, name);
    return name;
  }

  start(): void {
    const { options, hosts, count, trace } = this.#world;
    const { retireMeanMs, wallJumpMeanMs } = options.faults;
    const dice = this.#dice;
    this.#repeat(retireMeanMs, () => {
      // Requests that come together share an entry, or compete for one.
      do void retire(this.#world, dice.pick(hosts), this.#drawRule());
      while (dice.chance(0.3));
    });
    this.#repeat(wallJumpMeanMs, () => {
      const errorMs = drawClockError(dice);
      const struck = dice.chance(0.2) ? hosts : [dice.pick(hosts)];
      count('jump of wall clocks');
      trace.note(`the wall clocks of ${struck.map(({ member }) => member)} are wrong by ${errorMs.toFixed(0)} ms`);
      for (const { wallClock } of struck) wallClock.set(errorMs);
    });
  }

  stop(): void {
    this.#isOver = true;
  }

  #drawRule(): Rule {
    const dice = this.#dice;
    const kind = dice.next();
    if (kind < 0.25) return { kind: 'keep', name: TIMED, keepMs: dice.pick([1_000, 1_000, 2_000, 20_000, null]) };
    // The lowest of a few, so that some of the registers in use stay open.
    const index = Math.min(...[1, 2, 3].map(() => dice.pick(this.#recent)));
    if (kind < 0.45) return { kind: 'number', name: 'register', stem: '', before: index + dice.below(2) };
    if (kind < 0.5) return { kind: 'time', name: TIMED, before: START_MS + Math.round(drawClockError(dice)) };
    const name = this.nameOf(dice.pick(this.#recent));
    if (kind > 0.97)
      return { kind: 'time', name: WIDE, before: START_MS + Math.floor(dice.between(0, 1_000)), isStrict: false };
    if (kind > 0.75 || !name.startsWith(TIMED)) return { kind: 'name', name };
    return { kind: 'time', name: TIMED, before: timeOf(name.slice(TIMED.length + 1)) + dice.below(2) };
  }

  #repeat(meanMs: number, act: () => void): void {
    if (meanMs === 0) return;
    this.#world.timeline.plan(this.#dice.wait(meanMs), () => {
      if (this.#isOver) return;
      act();
      this.#repeat(meanMs, act);
    });
  }
}
