import type { MemberId } from '../protocol/ballot.ts';
import { majority } from '../protocol/quorum.ts';
import type { Settings } from '../settings.ts';

/** The growth of the least time with every answer. It doubles in four minutes, in case the route has changed. */
const DRIFT = 1.003;
/** The number of latest answers of a member that timeouts follow. The quickest one counts. */
const LATEST_ANSWERS = 3;
/** An answer that took longer says nothing about the network: one of the processes was suspended. */
const ANSWER_MS_MAX = 1_000;
/** The shortest pause between two batches. */
const PAUSE_MS_MIN = 1;
/** The time beside the way from which on a batch was held up by busy members. */
const BUSY_MS = 50;
/** How many batches are on their way at once to members that are far. */
const BATCHES_ON_WAY = 16;
/** How many round trips a phase may take: members also save, and wait for their turn. */
const PHASE_TRIPS = 8;
/** The same in latest answers of the farthest member. These include such waits, and nearer members may be down. */
const LATE_TRIPS = 3;

/** How far the other members are, by how soon they answer a hello. */
export class Distance {
  /** The settings for this distance. Far members wait longer for answers, and for a competitor. */
  readonly settings: Settings;
  readonly #members: number;
  readonly #isFar: (roundTripMs: number) => boolean;
  /** The least time in which each member answered: it may be busy for long, and is no farther away then. */
  readonly #leastMs = new Map<MemberId, number>();
  #toMajorityMs = 0;
  /** The latest answers of members that are up. Timeouts follow these, since the least time adapts too slowly. */
  readonly #latest: { readonly member: MemberId; readonly tookMs: number }[] = [];
  readonly #given: Settings;

  /** @param members the size of the cluster. */
  constructor(members: number, isFar: (roundTripMs: number) => boolean, settings: Settings) {
    this.settings = { ...settings };
    this.#given = settings;
    this.#members = members;
    this.#isFar = isFar;
  }

  /** Notes how long a member took to answer. */
  note(member: MemberId, tookMs: number): void {
    if (tookMs < 0 || tookMs > ANSWER_MS_MAX) return;
    this.#leastMs.set(member, Math.min(tookMs, DRIFT * (this.#leastMs.get(member) ?? tookMs)));
    this.#toMajorityMs = this.#ofMajority([...this.#leastMs.values()]);
    if (this.#latest.push({ member, tookMs }) > LATEST_ANSWERS * Math.max(1, this.#members - 1)) this.#latest.shift();
    const slowestFirst = this.#latest.toSorted((a, b) => b.tookMs - a.tookMs);
    const latelyMs = [...new Map(slowestFirst.map((one) => [one.member, one.tookMs])).values()];
    this.#adapt(this.#ofMajority(latelyMs), Math.max(...latelyMs));
  }

  #adapt(latelyToMajorityMs: number, latelyToFarthestMs: number): void {
    const { phaseTimeoutMs, readGraceMs, backoffMinMs, backoffMaxMs } = this.#given;
    const tripsMs = PHASE_TRIPS * this.#toMajorityMs;
    const far = {
      phaseTimeoutMs: Math.max(phaseTimeoutMs, tripsMs, LATE_TRIPS * latelyToFarthestMs),
      readGraceMs: Math.max(readGraceMs, latelyToFarthestMs),
      backoffMinMs: Math.max(backoffMinMs, latelyToMajorityMs),
      backoffMaxMs: Math.max(backoffMaxMs, tripsMs),
    };
    Object.assign(this.settings, this.#isFar(latelyToFarthestMs) ? far : this.#given);
  }

  /** Returns the time of the slowest member in the nearest majority, of which this member is a part. */
  #ofMajority(timesMs: readonly number[]): number {
    return timesMs.toSorted((a, b) => a - b)[majority(this.#members) - 2] ?? 0;
  }

  /** Returns the part of a duration that was work, without the round trips of consecutive requests. */
  workMs(tookMs: number, member: MemberId, questions: number): number {
    const wayMs = this.#leastMs.get(member) ?? 0;
    return this.#isFar(wayMs) ? Math.max(0, tookMs - questions * wayMs) : tookMs;
  }

  /**
   * Returns the pause after which another batch may leave, while earlier ones are in flight. Undefined if the members
   * are near, or delay batches more than the network does: then a later, larger batch costs less.
   * @param tookMs how long the last batch took.
   */
  nextBatchAfterMs(tookMs: number): number | undefined {
    if (!this.#isFar(this.#toMajorityMs) || tookMs > BUSY_MS + 2 * this.#toMajorityMs) return undefined;
    return Math.max(PAUSE_MS_MIN, this.#toMajorityMs / BATCHES_ON_WAY);
  }
}
