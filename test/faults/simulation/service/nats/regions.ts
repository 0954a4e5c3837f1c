import type { Dice } from '../../dice.ts';
import type { Timeline } from '../../timeline.ts';

const NAMES = ['east', 'west', 'north'] as const;

interface Cut {
  readonly links: readonly string[];
  readonly held: (() => void)[];
}

/**
 * Three NATS clusters that are joined by gateways. Processes are spread over them by the number in their name. Nothing
 * takes a way through a third region, and a region does not notice that a link is cut. Only what is sent to the stream
 * of decisions always arrives at once.
 */
export class Regions {
  /** The time that a message takes from one region to another. */
  readonly wayMs: number;
  readonly #timeline: Timeline;
  readonly #dice: Dice;
  /** Puts the first client into any region, and not always into that of the first member. */
  readonly #clientOffset: number;
  readonly #cuts = new Set<Cut>();

  constructor(timeline: Timeline, dice: Dice) {
    this.#timeline = timeline;
    this.#dice = dice;
    this.wayMs = dice.pick([1, 10, 30, 50]);
    this.#clientOffset = dice.below(NAMES.length);
  }

  of(process: string): string {
    const number = Number(process.replaceAll(/\D/g, '')) + (process.startsWith('c') ? this.#clientOffset : 0);
    return NAMES[number % NAMES.length] ?? '';
  }

  /** Returns whether a link of the region of a process is cut. */
  isCutOff(process: string): boolean {
    const own = NAMES.map((other) => linkOf(this.of(process), other));
    return [...this.#cuts].some(({ links }) => links.some((link) => own.includes(link)));
  }

  /** Carries a message between the servers of two processes. */
  carry(from: string, to: string, arrive: () => void): void {
    const [here, there] = [this.of(from), this.of(to)];
    const link = linkOf(here, there);
    const send = () => {
      const cut = [...this.#cuts].find(({ links }) => links.includes(link));
      if (cut === undefined) this.#timeline.plan(this.wayMs, arrive);
      else cut.held.push(send);
    };
    if (here === there) arrive();
    else send();
  }

  /**
   * Cuts one or both links of the region of a process.
   * @returns a function that mends them, and says what becomes of the messages since.
   */
  cut(process: string, count: number): (held: 'deliver' | 'lose') => void {
    const region = this.of(process);
    const others = this.#dice.shuffle(NAMES.filter((name) => name !== region)).slice(0, count);
    const cut: Cut = { links: others.map((other) => linkOf(region, other)), held: [] };
    this.#cuts.add(cut);
    return (held) => {
      this.#cuts.delete(cut);
      if (held === 'deliver') for (const send of cut.held) send();
    };
  }
}

function linkOf(one: string, other: string): string {
  return [one, other].sort().join(' to ');
}
