import type { ListResult } from '../../../src/common/contract/outcomes.ts';
import type { Dice } from './dice.ts';
import type { Listing } from './history/history.ts';
import type { Host } from './host.ts';
import type { World } from './world.ts';

/** Small pages, so that most lists have several. */
const PAGE_BYTES = 300;
const PAUSE_MAX_MS = 1_000;
/** The longest pause between two pages of a list: long enough for a restart or a change of members. */
export const PAGE_PAUSE_MAX_MS = 4_000;

/** A client that lists all registers, and asks any member for each page. */
export class Lister {
  readonly #world: World;
  readonly #dice: Dice;
  readonly #name: string;
  readonly #pagePauseMaxMs: number;
  readonly #pageBytes: number;

  /** @param pagePauseMaxMs the longest pause before a further page. Most pauses are far shorter. */
  constructor(world: World, name: string, dice: Dice, pagePauseMaxMs = 0, pageBytes = PAGE_BYTES) {
    this.#pageBytes = pageBytes;
    this.#pagePauseMaxMs = pagePauseMaxMs;
    this.#world = world;
    this.#name = name;
    this.#dice = dice;
  }

  /** Lists again and again. @param onListed gets the lists that came to their end. */
  async work(isOver: () => boolean, onListed: (listing: Listing) => void): Promise<void> {
    while (!isOver()) {
      await this.#pause(this.#dice.between(0, PAUSE_MAX_MS));
      const listing = await this.list(() => this.#dice.pick(this.#world.hosts));
      if (listing === undefined) continue;
      this.#world.count('list');
      onListed(listing);
    }
  }

  /** Lists once. Returns undefined if a page failed. @param pickHost chooses the member to ask for a page. */
  async list(pickHost: () => Host): Promise<Listing | undefined> {
    const registers = new Set<string>();
    const invokedAt = this.#world.instant();
    let after: string | undefined;
    do {
      if (after !== undefined) await this.#pause(this.#dice.next() ** 3 * this.#pagePauseMaxMs);
      const page = await this.#page(pickHost(), after);
      if (page?.outcome !== 'listed') return undefined;
      for (const { name } of page.registers) registers.add(name);
      after = page.after;
    } while (after !== undefined);
    return { client: this.#name, invokedAt, returnedAt: this.#world.instant(), registers };
  }

  /** Undefined if no answer came in time. */
  #page({ life, process }: Host, after: string | undefined): Promise<ListResult | undefined> {
    const { network, timeline, options } = this.#world;
    return new Promise((resolve) => {
      const timer = timeline.plan(3 * options.settings.operationTimeoutMs, () => resolve(undefined));
      const answer = (page: ListResult) => {
        if (!life?.isTurnOn()) return;
        network.carryOnce(() => {
          timeline.cancel(timer);
          resolve(page);
        });
      };
      const ask = () => {
        const request = { pattern: '>', withValues: false, after, bytesMax: this.#pageBytes };
        void process?.list(request).then((page) => life?.enter(() => answer(page)));
      };
      network.carryOnce(() => life?.enter(ask));
    });
  }

  #pause(forMs: number): Promise<void> {
    return new Promise((resolve) => this.#world.timeline.plan(forMs, resolve));
  }
}
