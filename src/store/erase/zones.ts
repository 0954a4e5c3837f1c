import type { Witnesses } from './witnesses.ts';

/** The commits that one step of an earlier pass has read. */
interface Zone {
  readonly upTo: number;
  /** Undefined if nothing is known about their names. */
  readonly witnesses: Witnesses | undefined;
}

/** Divides the journal into consecutive zones, so that a pass skips those in which nothing can be retired. */
export class Zones {
  /** By the commit before each. */
  readonly #zones = new Map<number, Zone>();
  /** The commit before the zone that the pass has left last. */
  #previous: number | undefined;

  /** Begins or resumes a pass after a commit. */
  beginAfter(commit: number): void {
    this.#previous = undefined;
    if (commit > 0 && this.#zones.size === 0) this.#zones.set(0, { upTo: commit, witnesses: undefined });
  }

  /** Skips the zones after a commit that have no retired name, but not many. Returns the commit after which to read. */
  skip(commit: number, zonesMax: number): number {
    let after = commit;
    for (let left = zonesMax; left > 0; left -= 1) {
      const zone = this.#zones.get(after);
      if (zone?.witnesses === undefined || zone.witnesses.mayHaveRetired) break;
      this.note(after, zone.upTo, zone.witnesses);
      after = zone.upTo;
    }
    return after;
  }

  /** Returns the end of the zone after a commit, if it has been read before. A step must not go beyond that. */
  endAfter(commit: number): number | undefined {
    return this.#zones.get(commit)?.upTo;
  }

  /** Records the commits that a step has left. Neighbours that no mark can reach become one zone. */
  note(after: number, upTo: number, witnesses: Witnesses): void {
    const end = this.endAfter(after) ?? upTo;
    if (upTo < end) this.#zones.set(upTo, { upTo: end, witnesses: undefined });
    this.#zones.delete(after);
    const previous = this.#previous === undefined ? undefined : this.#zones.get(this.#previous);
    if (this.#previous === undefined || !(witnesses.isOutOfReach && previous?.witnesses?.isOutOfReach)) {
      this.#previous = after;
    }
    this.#zones.set(this.#previous, { upTo, witnesses });
  }
}
