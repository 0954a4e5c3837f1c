import { familyOf, REPEATED, type SequenceHeader } from '../../../common/contract/sequence-header.ts';
import type { Clock, Random } from '../../../common/ports.ts';

/** The most families of names that are numbered. Beyond it the numbers restart, which watchers take for no loss. */
const FAMILIES_MAX = 4_096;

/** Makes the sequence headers of a process's announcements. */
export class Sequencer {
  readonly #clock: Pick<Clock, 'now'>;
  readonly #random: Random;
  readonly #numbers = new Map<string, number>();
  #series: string | undefined;
  #suspectedAtMs: number | undefined;

  constructor(clock: Pick<Clock, 'now'>, random: Random) {
    this.#clock = clock;
    this.#random = random;
  }

  /** Makes all further sequence headers say that announcements before a time may not have arrived. */
  suspectLoss(atMs = this.#clock.now()): void {
    this.#suspectedAtMs = Math.max(atMs, this.#suspectedAtMs ?? atMs);
    this.#series = undefined;
    this.#numbers.clear();
  }

  next(name: string): SequenceHeader {
    if (this.#numbers.size > FAMILIES_MAX) this.#numbers.clear();
    const family = familyOf(name);
    const number = 1 + (this.#numbers.get(family) ?? 0);
    this.#numbers.set(family, number);
    return this.#sequenceHeader(number);
  }

  repeated(): SequenceHeader {
    return this.#sequenceHeader(REPEATED);
  }

  #sequenceHeader(number: number): SequenceHeader {
    this.#series ??= Math.floor(this.#random() * 2 ** 32).toString(36);
    const suspectedMs = this.#suspectedAtMs === undefined ? undefined : this.#clock.now() - this.#suspectedAtMs;
    return { series: this.#series, number, suspectedMs };
  }
}
