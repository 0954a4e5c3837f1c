import type { AppliedRules } from './applied-rules.ts';
import { NextToExpire } from './next-to-expire.ts';
import type { CommitRange } from './progress.ts';

/** Neighbours of up to this size together become one zone. A larger zone without names stays apart. */
const SMALL_BYTES = 32_768;

/** The commits from the end of the zone before it, up to one. */
interface Zone {
  readonly upTo: number;
  /** The size of their blocks. */
  readonly bytes: number;
  /** Undefined if nothing is known about their names. */
  readonly nextToExpire: NextToExpire | undefined;
}

/** A zone that no mark can reach. Other zones are not saved, because their summaries contain names. */
export interface SavedZone extends CommitRange {
  readonly bytes: number;
  /** The number of entries by which its names were judged. Null if it has only holes and entries of the log. */
  readonly entries: number | null;
}

/** Lists the long ranges that have only holes and entries of the log of retirement. */
export function rangesOfLog(zones: readonly SavedZone[]): CommitRange[] {
  return zones.filter(({ entries, bytes }) => entries === null && bytes > SMALL_BYTES);
}

/**
 * Divides the journal into consecutive zones, so that a pass skips those in which nothing can be retired. A commit only
 * ever loses names, so what is known of a zone stays true whoever erases.
 */
export class Zones {
  readonly #rules: AppliedRules;
  /** The zones before the position of the pass, and those after it. The last of each is next to the position. */
  #passed: Zone[] = [];
  #ahead: Zone[] = [];

  constructor(rules: AppliedRules, saved: readonly SavedZone[]) {
    this.#rules = rules;
    for (const { after, upTo, bytes, entries } of saved) {
      this.#passUnknown(after);
      const nextToExpire = entries === null ? new NextToExpire(rules) : NextToExpire.outOfReach(rules, entries);
      this.#passed.push({ upTo, bytes, nextToExpire });
    }
  }

  /** The last commit that the pass has left. */
  get position(): number {
    return this.#passed.at(-1)?.upTo ?? 0;
  }

  /** The end of the next zone, if there is one. A step must not go beyond that. */
  get nextEnd(): number | undefined {
    return this.#ahead.at(-1)?.upTo;
  }

  get saved(): SavedZone[] {
    const zones = this.#all;
    return zones.flatMap(({ upTo, bytes, nextToExpire }, at) => {
      if (!nextToExpire?.isOutOfReach) return [];
      return {
        after: zones[at - 1]?.upTo ?? 0,
        upTo,
        bytes,
        entries: nextToExpire.isEmpty ? null : nextToExpire.entries,
      };
    });
  }

  /** Begins or resumes a pass after a commit. */
  beginAfter(commit: number): void {
    const zones = this.#all;
    this.#passed = zones.filter(({ upTo }) => upTo <= commit);
    this.#ahead = zones.slice(this.#passed.length).reverse();
    this.#passUnknown(commit);
  }

  /** Passes the next zone if it has no retired name. Returns whether it did. */
  skip(): boolean {
    const next = this.#ahead.at(-1);
    if (next?.nextToExpire === undefined || next.nextToExpire.mayHaveRetired) return false;
    this.pass(next);
    return true;
  }

  /** Passes the next commits, and joins them with those before if a pass would gain little by telling them apart. */
  pass(zone: Zone): void {
    if (zone.upTo === this.nextEnd) this.#ahead.pop();
    const [previous, earlier] = [this.#passed.at(-1), this.#passed.at(-2)];
    this.#passed.push(zone);
    if (previous === undefined || zone.nextToExpire === undefined) return;
    if (previous.nextToExpire?.isEmpty === zone.nextToExpire.isEmpty) this.#joinLast(2);
    else if (previous.nextToExpire?.isEmpty && previous.bytes <= SMALL_BYTES && earlier !== undefined)
      this.#joinLast(3);
  }

  #joinLast(count: number): void {
    const zones = this.#passed.slice(-count);
    const sets = zones.flatMap(({ nextToExpire }) => nextToExpire ?? []);
    const bytes = zones.reduce((sum, zone) => sum + zone.bytes, 0);
    if (sets.length < count || (bytes > SMALL_BYTES && !sets.every(({ isOutOfReach }) => isOutOfReach))) return;
    const nextToExpire = NextToExpire.ofAll(this.#rules, sets);
    if (!nextToExpire.mayHaveRetired) this.#passed.splice(-count, count, { upTo: this.position, bytes, nextToExpire });
  }

  #passUnknown(upTo: number): void {
    if (upTo > this.position) this.#passed.push({ upTo, bytes: 0, nextToExpire: undefined });
  }

  get #all(): Zone[] {
    return this.#passed.concat(this.#ahead.toReversed());
  }
}
