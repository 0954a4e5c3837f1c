import type { MemberId } from '../../../protocol/ballot.ts';
import { majority } from '../../../protocol/quorum.ts';

/*
 * Estimates how far the other members are, from the time in which they answer heartbeats. It keeps two estimates, and both
 * count only the members that have answered lately:
 *
 * - The minimum round-trip time of each member is the distance without any load. That of the nearest majority decides
 *   whether batches overlap, and how closely.
 * - The quickest of the recent round trips follows a change within seconds. Timeouts grow with it.
 *
 * An estimate that is too low makes a forwarder run rounds of its own, and repeats pages of journals. One that is too high sends more and smaller batches,
 * and notices a lost message later. Neither affects safety.
 */

/** Each sample lets the minimum round-trip time rise by this factor. It doubles in four minutes if a route changes. */
const DRIFT = 1.003;
/** The number of recent answers that are kept for each member, on average. */
const RECENT_ANSWERS = 3;
/** An answer slower than this says nothing about the network: one of the processes was suspended. */
const ANSWER_MS_MAX = 1_000;
/** The shortest pause between two batches. */
const PAUSE_MS_MIN = 1;
/** A batch this much slower than two round trips was delayed by load, not by the network. */
const BUSY_MS = 50;
/** A batch slower than this many round trips was delayed by load. Slow members can look a few milliseconds away. */
const BUSY_TRIPS = 4;
/** The number of batches that are in flight at once to members that are far. */
const BATCHES_IN_FLIGHT = 16;
const NEAR = { toMajorityMs: 0, toFarthestMs: 0 };

/** The distance to the other members. */
export class Distance {
  /** The round trips that `Timeouts` follow. Both are 0 while all members are near. */
  far = NEAR;
  readonly #members: number;
  readonly #isFar: (roundTripMs: number) => boolean;
  readonly #minRttMs = new Map<MemberId, number>();
  /** The minimum round-trip time of the nearest majority. */
  #toMajorityMs = 0;
  #recent: { readonly member: MemberId; readonly tookMs: number }[] = [];

  /** @param members the size of the cluster. */
  constructor(members: number, isFar: (roundTripMs: number) => boolean) {
    this.#members = members;
    this.#isFar = isFar;
  }

  /** Notes how long a member took to answer. */
  note(member: MemberId, tookMs: number): void {
    if (tookMs < 0 || tookMs > ANSWER_MS_MAX) return;
    this.#minRttMs.set(member, Math.min(tookMs, DRIFT * (this.#minRttMs.get(member) ?? tookMs)));
    if (this.#recent.push({ member, tookMs }) > RECENT_ANSWERS * Math.max(1, this.#members - 1)) this.#recent.shift();
    this.#estimate();
  }

  /** Stops counting a member that is down. It may return in another place. */
  forget(member: MemberId): void {
    this.#minRttMs.delete(member);
    this.#recent = this.#recent.filter((answer) => answer.member !== member);
    this.#estimate();
  }

  #estimate(): void {
    const slowestFirst = this.#recent.toSorted((a, b) => b.tookMs - a.tookMs);
    const quickestMs = new Map(slowestFirst.map(({ member, tookMs }) => [member, tookMs]));
    this.#toMajorityMs = this.#quorumRttMs(Array.from(quickestMs.keys(), (member) => this.#minRttMs.get(member) ?? 0));
    const toFarthestMs = Math.max(0, ...quickestMs.values());
    this.far = this.#isFar(toFarthestMs) ? { toMajorityMs: this.#toMajorityMs, toFarthestMs } : NEAR;
  }

  /** Returns the time of the slowest member in the nearest majority, of which this member is a part. */
  #quorumRttMs(timesMs: readonly number[]): number {
    return timesMs.toSorted((a, b) => a - b)[majority(this.#members) - 2] ?? 0;
  }

  /** Returns the round-trip time of a member without load; undefined unless it has answered lately. */
  roundTripMs(member: MemberId): number | undefined {
    return this.#minRttMs.get(member);
  }

  /** Returns the part of a duration that was work, without the round trips of consecutive requests. */
  workMs(tookMs: number, member: MemberId, questions: number): number {
    const rttMs = this.#minRttMs.get(member) ?? 0;
    return this.#isFar(rttMs) ? Math.max(0, tookMs - questions * rttMs) : tookMs;
  }

  /**
   * Returns the pause after which another batch may be sent, while earlier ones are in flight. Undefined if the members
   * are near, or delay batches more than the network does: then a later, larger batch costs less.
   * @param tookMs how long the last batch took.
   * @param fastProposer the member that the batches are passed to. It may be farther than the nearest majority.
   */
  nextBatchAfterMs(tookMs: number, fastProposer?: MemberId): number | undefined {
    const toFastProposerMs = fastProposer === undefined ? undefined : this.#minRttMs.get(fastProposer);
    const rttMs = Math.max(this.#toMajorityMs, toFastProposerMs ?? 0);
    if (!this.#isFar(rttMs) || tookMs > Math.min(BUSY_MS + 2 * rttMs, BUSY_TRIPS * rttMs)) return undefined;
    return Math.max(PAUSE_MS_MIN, rttMs / BATCHES_IN_FLIGHT);
  }
}
