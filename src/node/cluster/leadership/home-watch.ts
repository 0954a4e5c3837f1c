import type { HomeLag } from '../../../common/contract/status.ts';
import { OpenRequests } from '../../../common/timing/open-requests.ts';
import type { MemberId } from '../../../protocol/ballot.ts';
import type { Credentials } from '../../../protocol/membership.ts';
import { majority } from '../../../protocol/quorum.ts';
import { askPeers } from '../../roles/ask-peers.ts';
import type { Hearing, MemberContext } from '../../roles/context.ts';

/*
 * Lets the member that is next in line find out that the home is much slower than the others. A slow home cannot see
 * that by itself: all of its peers look slow to it.
 *
 * One late answer to a usual probe starts a comparison, in which all members are probed at once. These probes tell the
 * home the verdict, and `SlowHome` acts on it. The home is measured against its own quickest answer, so one that has
 * always been far away is not slow. It must be slow in two periods in a row, so a single pause is not enough, and in
 * three if its pauses are few, and too short to make a member act as leader. Long pauses end too far apart for that, so
 * a late answer counts for longer, the later it was.
 *
 * A wrong verdict moves the writes to a member that is at least as quick, or leaves them where they are.
 */

const PERIOD_MS = 2_000;
/** The home is slow if its answers take this much longer than twice its quickest one, on average. */
const LAG_MS = 15;
/** It must also take this many times as long as a majority without it. */
const SLOWER_FACTOR = 4;
/** The share of late answers from which pauses are not few. */
const OFTEN_SHARE = 0.3;
/** A peer counts if it has answered the probes of this share of a period. */
const ANSWERED_SHARE = 0.4;
/** An answer counts for at least this many times as long as it took. */
const MEMORY_FACTOR = 8;
const PROBES_MAX = 32;

export interface HomeWatchParts {
  readonly peers: Pick<Hearing, 'trusts'>;
  /** Returns whether this member would lead in place of the home, and is fit for it. */
  readonly mayActAsLeader: () => boolean;
}

interface Answer {
  readonly member: MemberId;
  readonly atMs: number;
  readonly tookMs: number;
}

export class HomeWatch {
  readonly #context: MemberContext;
  readonly #parts: HomeWatchParts;
  readonly #home: MemberId | undefined;
  readonly #probes = new OpenRequests(PROBES_MAX);
  /** The quickest answer of the home's process, in any epoch. */
  #quickest: { readonly session: string; tookMs: number } | undefined;
  /** The answers of the last three periods, and older ones that still count. */
  #answers: Answer[] = [];
  #compareUntilMs = Number.NEGATIVE_INFINITY;
  #isComparing = false;

  /** @param before the watch of the previous epoch. */
  constructor(context: MemberContext, parts: HomeWatchParts, before?: HomeWatch) {
    this.#context = context;
    this.#parts = parts;
    [this.#home] = context.store.identity.members;
    if (before !== undefined) this.#quickest = before.#quickest;
    context.lifetime.onEnd(() => this.#probes.clear());
  }

  /** Records the answer to a probe. */
  note({ member, session }: Credentials, tookMs: number): void {
    const { clock, settings } = this.#context;
    if (settings.homeAwayMs === 0) return;
    const atMs = clock.now();
    if (member === this.#home && session !== this.#quickest?.session) {
      this.#quickest = { session, tookMs };
      this.#answers = [];
    }
    const answer = { member, atMs, tookMs };
    this.#answers = [...this.#answers.filter((earlier) => atMs < endOf(earlier, 3)), answer];
    if (member !== this.#home || this.#quickest === undefined) return;
    this.#quickest.tookMs = Math.min(this.#quickest.tookMs, tookMs);
    if (tookMs <= this.#slowMs) return;
    this.#compareUntilMs = Math.max(this.#compareUntilMs, endOf(answer, 2));
    if (!this.#isComparing) this.#compare();
  }

  get #slowMs(): number {
    return 2 * (this.#quickest?.tookMs ?? 0) + LAG_MS;
  }

  #compare(): void {
    const { clock, settings, lifetime, transport, credentials } = this.#context;
    const askedMs = clock.now();
    this.#isComparing = askedMs < this.#compareUntilMs && !lifetime.hasEnded && this.#parts.mayActAsLeader();
    if (!this.#isComparing) return void this.#probes.clear();
    lifetime.after(settings.probeDelayMs, () => this.#compare());
    const probe = { type: 'probe', sender: credentials(), homeLag: this.#verdict() } as const;
    this.#probes.add(
      askPeers(transport, this.#parts.peers, probe, ({ sender }) => this.note(sender, clock.now() - askedMs)),
    );
  }

  #verdict(): HomeLag | undefined {
    const { self, store, members, settings } = this.#context;
    const latest = this.#timesMs(this.#home, 0);
    const isOften = latest.filter((ms) => ms > this.#slowMs).length >= OFTEN_SHARE * latest.length;
    const hasPaused = Math.max(...latest) >= settings.chargeSilentMs;
    const isSlow = (periodsAgo: number) => meanOf(this.#timesMs(this.#home, periodsAgo)) > this.#slowMs;
    const wasSlow = (isOften || hasPaused ? [1] : [1, 2]).every(isSlow) || (hasPaused && this.#hasPausedBefore());
    if (!isSlow(0) || !wasSlow) return undefined;
    const tookMs = meanOf(latest);
    const othersMs = store.identity.members
      .filter((member) => member !== self && member !== this.#home)
      .map((member) => this.#timesMs(member, 0))
      .filter(({ length }) => length * settings.probeDelayMs >= ANSWERED_SHARE * PERIOD_MS)
      .map(meanOf)
      .sort((a, b) => a - b)[majority(members) - 2];
    if (othersMs === undefined || tookMs <= SLOWER_FACTOR * othersMs) return undefined;
    return { tookMs: Math.round(tookMs), othersMs: Math.ceil(othersMs) };
  }

  /** Returns whether an answer of the home still counts that was late before the last period. */
  #hasPausedBefore(): boolean {
    const nowMs = this.#context.clock.now();
    return this.#answers.some(
      (answer) =>
        answer.member === this.#home &&
        answer.tookMs > this.#slowMs &&
        answer.atMs + PERIOD_MS < nowMs &&
        nowMs < endOf(answer, 0),
    );
  }

  /** Returns how long the answers of a member took that arrived in the last period, or so many periods before it. */
  #timesMs(of: MemberId | undefined, periodsAgo: number): number[] {
    const nowMs = this.#context.clock.now();
    return this.#answers
      .filter(({ member, atMs }) => member === of && Math.floor((nowMs - atMs) / PERIOD_MS) === periodsAgo)
      .map(({ tookMs }) => tookMs);
  }
}

/** Returns the time until which an answer counts: at least so many periods. */
function endOf({ atMs, tookMs }: Answer, periods: number): number {
  return atMs + Math.max(periods * PERIOD_MS, MEMORY_FACTOR * tookMs);
}

function meanOf(timesMs: readonly number[]): number {
  return timesMs.reduce((sum, ms) => sum + ms, 0) / Math.max(1, timesMs.length);
}
