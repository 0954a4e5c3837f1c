import { Client } from '../client.ts';
import type { Dice } from '../dice.ts';
import type { Call } from '../history/history.ts';
import type { Host } from '../host.ts';
import type { World } from '../world.ts';
import { type Conditions, roundTripMsOf, stepMsOf } from './slowness.ts';

/** The time for what does not depend on the slowness: an acting leader that takes over, and one attempt in vain. */
const BASE_MS = 2_000;
/**
 * A round has two phases, each behind the commit of other writes, and waits as long for an earlier batch. A new floor
 * or a reader may beat it once.
 */
const STEPS_MAX = 16;
/** The rounds of two writers beat each other for a random number of times. */
const CONTESTED_FACTOR = 3;
const OPERATIONS = 40;
/** A client repeats an operation as often as the library does. */
const RETRY_MS = 1_000;

/** Checks that slow members make operations slow and nothing more: each ends within some steps, if it is retried. */
export class PaceChecker {
  readonly #world: World;
  readonly #dice: Dice;
  readonly #client: Client;
  readonly #conditions: Conditions;
  readonly #stepMs: number;
  readonly #roundTripMs: number;

  constructor(world: World, dice: Dice, conditions: Conditions) {
    const wayMs = 2 * Math.max(...world.options.wayMs);
    this.#world = world;
    this.#dice = dice;
    this.#client = new Client(world, 'judge', dice.fork());
    this.#conditions = conditions;
    this.#stepMs = stepMsOf(conditions) + wayMs;
    this.#roundTripMs = roundTripMsOf(conditions) + wayMs;
  }

  /** Begins operations at random times, whether or not earlier ones have ended, and waits for all of them. */
  async expectPace(): Promise<void> {
    const { timeline } = this.#world;
    let left = OPERATIONS;
    for (let at = 0; at < OPERATIONS; at += 1) {
      void this.#use(`paced.${at}`).then(() => {
        left -= 1;
      });
      await timeline.pass(timeline.nowMs + this.#dice.wait(Math.max(200, this.#stepMs / 4)));
    }
    await timeline.pass(Number.MAX_SAFE_INTEGER, () => left === 0);
  }

  /** Reads a register while it is empty, writes it, sometimes at two members at once, and reads it again. */
  async #use(name: string): Promise<void> {
    const { hosts, options } = this.#world;
    const { operationTimeoutMs } = options.settings;
    const patienceMs = operationTimeoutMs + 2 * this.#roundTripMs + 500;
    const running = hosts.filter(({ life }) => life?.isAlive);
    const reader = this.#dice.pick(running);
    const read = () => this.#client.read(reader, name, patienceMs);
    const writeAt = (host: Host | undefined, opId: string) => () =>
      this.#client.write(host, name, { opId, value: 'v' }, patienceMs);
    // "Empty" needs answers that are newer than the attempt, so no retry helps if they take longer than one.
    if (this.#dice.chance(0.3) && 2 * this.#roundTripMs < operationTimeoutMs) await this.#retry(read);
    const takers = hosts.filter(({ getsWrites }) => getsWrites);
    const write = writeAt(this.#dice.pick(takers.length > 0 ? takers : running), 'first');
    const writes = this.#dice.chance(0.15) ? [write, writeAt(reader, 'rival')] : [write];
    await Promise.all(writes.map((attempt) => this.#retry(attempt, writes.length > 1)));
    await this.#retry(read);
  }

  #retry(attempt: () => Promise<Call>, isContested = false): Promise<void> {
    const { timeline, flag } = this.#world;
    const startedMs = timeline.nowMs;
    const allowedMs = BASE_MS + (isContested ? CONTESTED_FACTOR : 1) * STEPS_MAX * this.#stepMs;
    return new Promise((resolve) => {
      let isOver = false;
      const check = ({ kind, member, register, outcome = 'unknown' }: Call) => {
        const isLate = timeline.nowMs > startedMs + allowedMs;
        if (isOver || !(isLate || ['won', 'lost', 'decided', 'empty'].includes(outcome))) return;
        const detail = `a ${kind} at ${member} took over ${allowedMs} ms, with ${JSON.stringify(this.#conditions)}`;
        if (isLate) flag({ property: 'slow members only slow an operation down', register, detail });
        isOver = true;
        resolve();
      };
      const repeat = () => {
        if (isOver) return;
        void attempt().then(check);
        timeline.plan(RETRY_MS, repeat);
      };
      repeat();
    });
  }
}
