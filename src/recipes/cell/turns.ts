import { type RegisterClient, SteleError } from '../../index.ts';
import type { Chain } from './chain.ts';
import { bytesOfNote, noteIn } from './notes.ts';

/*
 * A busy process near the members writes the next version before a distant one has heard of the last, so that one would
 * lose for ever. It therefore reserves a version ahead: it writes a number of milliseconds to `<name>.<n>.turn`, and the
 * others wait that long for version n before they write it themselves. Only every 32nd version can be reserved, so
 * looking costs little. Turns decide who goes first and nothing else: one that is missed or unused costs only time.
 */

const VERSIONS_PER_TURN = 32;
/** The losses over which a writer measures its own pace and that of the chain. */
const LOSSES_PER_LAP = 8;
const WAIT_MS_MAX = 2_000;

/** Keeps one writer of a chain from starving, and from starving others. */
export class Turns {
  readonly #registers: RegisterClient;
  readonly #chain: Chain;
  /** The version that this writer has last reserved. */
  #own = 0;
  /** The beginning of this lap. The first lap has none, because it may have begun far behind. */
  #lap: { readonly number: number; readonly atMs: number } | undefined;

  constructor(registers: RegisterClient, chain: Chain) {
    this.#registers = registers.untyped();
    this.#chain = chain;
  }

  /** Waits if another writer has reserved the next version. */
  async giveWay(): Promise<void> {
    const { number } = this.#chain.known;
    if ((number + 1) % VERSIONS_PER_TURN !== 0 || number + 1 === this.#own) return;
    const waitMs = noteIn(await this.#registers.readBytes(this.#nameOf(number + 1)).catch(ignoreFailure));
    if (typeof waitMs !== 'number') return;
    await this.#chain.after(number, { timeoutMs: Math.min(waitMs, WAIT_MS_MAX) }).catch(ignoreFailure);
  }

  /** Reserves a version if this writer keeps losing. Call it after each loss, with the number of losses in a row. */
  async onLoss(losses: number): Promise<void> {
    if (losses % LOSSES_PER_LAP !== 0) return;
    const { number } = this.#chain.known;
    const lap = losses > LOSSES_PER_LAP ? this.#lap : undefined;
    this.#lap = { number, atMs: performance.now() };
    if (lap === undefined || this.#own > number) return;
    // A quarter of a lap is time enough for the reservation to arrive, and half of one for this writer.
    const ahead = number + (number - lap.number) / 4;
    await this.#reserve(ahead, Math.ceil((this.#lap.atMs - lap.atMs) / 2)).catch(ignoreFailure);
  }

  /** Takes the first free turn after a version, so starving writers form a queue. */
  async #reserve(after: number, waitMs: number): Promise<void> {
    let turn = Math.floor(after / VERSIONS_PER_TURN) * VERSIONS_PER_TURN;
    do turn += VERSIONS_PER_TURN;
    while ((await this.#registers.write(this.#nameOf(turn), bytesOfNote(waitMs))).outcome === 'lost');
    this.#own = turn;
  }

  #nameOf(number: number): string {
    return `${this.#chain.nameOf(number)}.turn`;
  }
}

function ignoreFailure(error: unknown): undefined {
  if (!SteleError.is(error)) throw error;
}
