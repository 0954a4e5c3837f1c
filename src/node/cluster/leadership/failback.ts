import { JOURNAL_END, JOURNAL_START, pulledBytes } from '../../../common/formats/journal.ts';
import type { Lifetime } from '../../../common/timing/lifetime.ts';
import { OpenRequests } from '../../../common/timing/open-requests.ts';
import { pauseAfter } from '../../../common/timing/pauses.ts';
import type { MemberId } from '../../../protocol/ballot.ts';
import { NO_EPOCH, type Replica } from '../../../protocol/epochs.ts';
import type { CatchUp } from '../../follow/catch-up.ts';
import { GoneError, type Source } from '../../follow/source.ts';
import { askPeer, askPeers } from '../../roles/ask-peers.ts';
import type { Hearing, MemberContext } from '../../roles/context.ts';
import type { Leadership } from './leadership.ts';

/*
 * Keeps a returning home from taking the writes while it would be slower than its acting leader. It votes all the same.
 *
 * While the home joins, it probes the others. If one reports that the writes are taken, the home measures two things:
 * how many registers it lacks, and how long a page of a journal takes on its link. It repeats that until both are
 * good, or until nobody reports a writer any more. A healthy home is done before it serves. If the measurement is too
 * strict, the acting leader keeps the writes for longer. If it is too lenient, writes are slow for a while.
 *
 * A page is also late if its sender is busy. But only on a slow link does it hold up the messages behind it. So the
 * home probes the sender meanwhile, and counts only the silence before the page.
 */

/** The most registers that the home may lack. It has to copy them before it writes in one round trip. */
const LACKING_MAX = 256;
/** A link is slow below this rate (2 Mbit/s). A higher one would take a busy peer for a slow link. */
const BYTES_PER_MS_MIN = 250;
/** A smaller page, or one that adds less time to a round trip, does not show a slow link. */
const MEASURED_BYTES_MIN = 2_048;
const MEASURED_MS_MIN = 50;
/** The pause between probes while a page is awaited. It is well below `MEASURED_MS_MIN`. */
const TIMING_PROBE_DELAY_MS = 20;
/** The share of the time for measurements, so that they take little of a slow link. */
const MEASURING_PERCENT = 10;
const PAUSE_MS_MAX = 5_000;
/** The first probes follow each other quickly, because peers ignore them until they have admitted this process. */
const QUICK_PROBES = 8;
const QUICK_PROBE_DELAY_MS = 40;
/** The number of latest probes whose answers are still listened for. */
const PROBES_MAX = 16;

export interface FailbackParts {
  readonly peers: Pick<Hearing, 'trusts'>;
  readonly leadership: Pick<Leadership, 'takesWrites' | 'setReturning'>;
  readonly catchUp: Pick<CatchUp, 'behind'>;
  readonly sourceOf: (replica: Replica) => Source;
}

/** Whether the process has just started, or stood aside or took part in the previous epoch. */
export type Arrival = 'start' | 'stood-aside' | 'took-part';

/** Decides when a home that returns takes the writes back. */
export class Failback {
  readonly #context: MemberContext;
  readonly #parts: FailbackParts;
  readonly #arrival: Arrival;
  /** Ends when the home takes the writes. */
  readonly #waiting: Lifetime;
  /** The peers that have reported a writer since the last measurement. */
  readonly #reporters = new Map<MemberId, Replica>();
  readonly #openProbes = new OpenRequests(PROBES_MAX);
  #reportedMs = Number.NEGATIVE_INFINITY;
  #nextMeasurementMs = Number.NEGATIVE_INFINITY;
  #probes = 0;
  #hasLogged = false;

  constructor(context: MemberContext, parts: FailbackParts, arrival: Arrival) {
    this.#context = context;
    this.#parts = parts;
    this.#arrival = arrival;
    this.#waiting = context.lifetime.child();
    this.#waiting.onEnd(() => this.#openProbes.clear());
  }

  start(): void {
    const { self, store, rules, members, clock } = this.#context;
    const isHome = store.identity.epoch !== NO_EPOCH && rules.isHome(self, store.identity.members);
    if (!isHome || members === 1 || !store.enrolled || this.#arrival === 'took-part') return;
    // A member serves at once in a further epoch, before any probe is answered.
    if (this.#arrival === 'stood-aside') this.#reportedMs = clock.now();
    this.#probe();
  }

  #probe(): void {
    const { transport, clock, settings, credentials, lifetime } = this.#context;
    const { peers, leadership } = this.#parts;
    leadership.setReturning(clock.now() - this.#reportedMs < settings.peerSilentMs);
    if (leadership.takesWrites) {
      this.#waiting.end();
      return;
    }
    this.#probes += 1;
    const delayMs = this.#probes < QUICK_PROBES ? QUICK_PROBE_DELAY_MS : settings.probeDelayMs;
    this.#waiting.after(delayMs, () => this.#probe());
    const stop = askPeers(transport, peers, { type: 'probe', sender: credentials() }, (answer) => {
      if (!answer.hasWriter || leadership.takesWrites) return;
      this.#reportedMs = clock.now();
      this.#reporters.set(answer.sender.member, answer.sender);
      leadership.setReturning(true);
    });
    this.#openProbes.add(stop);
    if (this.#reporters.size === 0 || clock.now() < this.#nextMeasurementMs) return;
    // A failure of the store stops the member, even if the home takes the writes by then.
    lifetime.run(this.#measure());
  }

  async #measure(): Promise<void> {
    const { clock, store } = this.#context;
    const startedMs = clock.now();
    // The first one in the succession is the acting leader.
    const reporters = store.identity.members.flatMap((member) => this.#reporters.get(member) ?? []);
    this.#nextMeasurementMs = Number.POSITIVE_INFINITY;
    try {
      const handicap = await this.#handicap(reporters);
      if (this.#waiting.hasEnded) return;
      if (handicap === undefined) this.#takeWrites();
      else this.#log(handicap);
    } catch (cause) {
      if (!(cause instanceof GoneError)) throw cause;
    }
    this.#reporters.clear();
    this.#nextMeasurementMs =
      clock.now() + Math.min(PAUSE_MS_MAX, pauseAfter(clock.now() - startedMs, MEASURING_PERCENT));
  }

  /** Returns why the home would be slower than its acting leader, as the end of a sentence; undefined if it would not. */
  async #handicap(reporters: readonly Replica[]): Promise<string | undefined> {
    const { clock, store, distance } = this.#context;
    const { sourceOf, catchUp } = this.#parts;
    // One quick link is enough, because the slow end of another may be that of the peer.
    for (const replica of reporters) {
      const source = sourceOf(replica);
      const askedMs = clock.now();
      const { end } = await source({ type: 'pull', after: JOURNAL_END, withProposals: false });
      const answeredMs = clock.now();
      // The counts also differ by registers that were never decided, which the home does not copy.
      const hasCaughtUp = catchUp.behind.some(({ member, commits }) => member === replica.member && commits === 0);
      if (!hasCaughtUp && (end?.registers ?? 0) - store.registers > LACKING_MAX) return 'it has caught up';
      const { bytes, silentMs } = await this.#timePage(replica.member, source);
      const tookMs = clock.now() - answeredMs;
      // Subtract the lower of two estimates of the round trip, because either may have queued behind other pages.
      const addedMs = Math.max(tookMs - (answeredMs - askedMs), distance.workMs(tookMs, replica.member, 1));
      const transferMs = Math.min(addedMs, silentMs);
      if (bytes < MEASURED_BYTES_MIN || transferMs < Math.max(MEASURED_MS_MIN, bytes / BYTES_PER_MS_MIN))
        return undefined;
    }
    return 'its link to them is faster';
  }

  /** Pulls a page. Returns its size, and for how long its sender had answered no probe when it arrived. */
  async #timePage(member: MemberId, source: Source): Promise<{ bytes: number; silentMs: number }> {
    const { transport, clock, credentials } = this.#context;
    const timing = this.#waiting.child();
    // Answers that queued behind the page can be handled before its promise resolves, so each counts one probe later.
    let heardMs = clock.now();
    let countedMs = heardMs;
    const onAnswer = () => {
      heardMs = clock.now();
    };
    const probe = () => {
      countedMs = heardMs;
      const question = { type: 'probe', sender: credentials() } as const;
      timing.onEnd(askPeer(transport, this.#parts.peers, member, question, onAnswer, () => undefined));
      timing.after(TIMING_PROBE_DELAY_MS, probe);
    };
    timing.after(TIMING_PROBE_DELAY_MS, probe);
    try {
      const { registers } = await source({ type: 'pull', after: JOURNAL_START, withProposals: true });
      const bytes = registers.reduce((sum, register) => sum + pulledBytes(register), 0);
      return { bytes, silentMs: clock.now() - countedMs };
    } finally {
      timing.end();
    }
  }

  #takeWrites(): void {
    this.#waiting.end();
    this.#parts.leadership.setReturning(false);
  }

  /** Logs once why the home waits, if it does so while it serves. */
  #log(handicap: string): void {
    const { life, emit } = this.#context;
    if (this.#hasLogged || life.state !== 'serving') return;
    this.#hasLogged = true;
    emit({
      type: 'trouble',
      what: `This member is the home, and votes. It leaves the writes to the others until ${handicap}.`,
    });
  }
}
