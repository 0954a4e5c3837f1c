import type { Dice } from '../simulation/dice.ts';
import type { Violation } from '../simulation/history/history.ts';
import { checkOperations, type Outage, WATCHED_WITHIN_MS } from '../simulation/service/operations/operation-checker.ts';
import { SteadyClient } from '../simulation/service/operations/steady-client.ts';
import type { Built } from './build.ts';

/** The bound for an operation with all its retries, if a fault has only lost some messages. */
export const PROMPT_MS = 3_000;
/** The bound if the members first have to notice a fault by a timeout, or NATS servers have to meet again. */
export const SLOW_MS = 8_000;

const SCOPE = 'steady';
/** The time in which the subscription of a watch reaches the other NATS servers. */
const SUBSCRIBING_MS = 1_000;

/** Steady traffic through the library on every client's connection, and the checker of each of its operations. */
export class Traffic {
  readonly clients: readonly SteadyClient[];
  readonly #built: Built;
  readonly #slackMs: number;
  readonly #outages: Outage[] = [];

  /** @param slackMs is added to every bound, for the delays of a busy machine. */
  constructor(built: Built, dice: Dice, slackMs: number) {
    const shared = { recorder: built.world.options.recorder, scope: SCOPE, won: [] };
    this.clients = built.connections.map(
      (nats, index) => new SteadyClient({ ...shared, name: `c${index + 1}`, nats, dice: dice.fork() }),
    );
    this.#built = built;
    this.#slackMs = slackMs;
  }

  /** Starts a watch of the whole scope and one of a part of it at each client, and then the operations. */
  async start(perSecond: number): Promise<void> {
    const { world } = this.#built;
    const onEnded = (error: unknown) => world.flag('a watch goes on until it is stopped', String(error));
    for (const client of this.clients) {
      for (const pattern of ['>', 'a.*']) client.watch(`${SCOPE}.${pattern}`).catch(onEnded);
    }
    await world.wait(SUBSCRIBING_MS);
    for (const client of this.clients) void client.work(perSecond);
  }

  /** Runs faults during which any client may lack a healthy majority. The bounds start again after them. */
  async excusing(faults: () => Promise<void>): Promise<void> {
    const fromMs = performance.now();
    await faults();
    this.#outages.push({ fromMs, toMs: performance.now() });
  }

  /** Waits until each operation so far has ended and was watched, or is overdue. The traffic goes on. */
  check(endsWithinMs: number): Promise<Violation[]> {
    return checkOperations(this.clients, {
      endsWithinMs: endsWithinMs + this.#slackMs,
      watchedWithinMs: WATCHED_WITHIN_MS + this.#slackMs,
      outagesOf: () => this.#outages,
    });
  }

  stop(): void {
    for (const client of this.clients) client.stop();
  }
}
