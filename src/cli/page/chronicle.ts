import type { MemberCounts, MemberStage, RecordedEvent } from '../../contract/recording.ts';
import type { Report, Sample, Totals } from '../../contract/trace.ts';
import type { MemberId } from '../../protocol/ballot.ts';

/**
 * Converts the times of members to a shared clock. Their clocks differ, but no message arrives before it was sent. So
 * a clock is shifted only if its times contradict that, and then so that the fastest messages in both directions take
 * equally long.
 */
class Clocks {
  readonly #offsetsMs = new Map<MemberId, number>();
  /** The least time from one member to another, by their own clocks. */
  readonly #leastMs = new Map<string, number>();

  /** Converts a time of a member to the shared one. */
  toShared(member: MemberId, atMs: number): number {
    return atMs + (this.#offsetsMs.get(member) ?? 0);
  }

  /** Records when a message was sent and received, by the clocks of its two ends. */
  onMessage(from: MemberId, sentMs: number, to: MemberId, receivedMs: number): void {
    const way = `${from} ${to}`;
    const least = Math.min(receivedMs - sentMs, this.#leastMs.get(way) ?? Number.POSITIVE_INFINITY);
    this.#leastMs.set(way, least);
    if (this.toShared(to, receivedMs) >= this.toShared(from, sentMs)) return;
    const back = this.#leastMs.get(`${to} ${from}`) ?? -least;
    this.#offsetsMs.set(to, (this.#offsetsMs.get(from) ?? 0) + (back - least) / 2);
  }
}

/** The time for which one end of a message waits for the other. */
const WAIT_MS = 5_000;

type Out = Extract<Sample, { type: 'out' }>;
type In = Extract<Sample, { type: 'in' }>;

/** A sent message without its arrival. */
interface Sent {
  readonly id: string;
  readonly key: string;
  readonly from: MemberId;
  readonly to: MemberId;
  /** By the clock of the sender. */
  readonly sentMs: number;
  readonly message: Out['message'];
  isLost: boolean;
}

/** Combines the two ends of each message, as two members have reported them. */
export class Meeting {
  readonly clocks = new Clocks();
  #sent: Sent[] = [];
  /** The arrivals without their messages, by a key that both ends have. */
  readonly #arrivals = new Map<string, number[]>();
  #messages = 0;

  onSent(from: MemberId, { atMs, to, message }: Out): void {
    for (const one of to) {
      this.#messages += 1;
      const key = keyOf(from, one, message);
      this.#sent.push({ id: `${this.#messages}`, key, from, to: one, sentMs: atMs, message, isLost: false });
    }
  }

  onReceived(to: MemberId, { atMs, from, message }: In): void {
    const key = keyOf(from, to, message);
    this.#arrivals.set(key, [...(this.#arrivals.get(key) ?? []), atMs]);
  }

  /**
   * Returns the messages up to a time. One without an arrival is lost if its recipient has been silent since. If the
   * recipient has reported since, the message was not in its sample, and is left out.
   */
  upTo(horizonMs: number, heardMs: (member: MemberId) => number): RecordedEvent[] {
    const events: RecordedEvent[] = [];
    this.#sent = this.#sent.filter((sent) => {
      const atMs = this.clocks.toShared(sent.from, sent.sentMs);
      if (atMs > horizonMs) return true;
      const receivedMs = this.#arrivalOf(sent.key);
      if (receivedMs !== undefined) {
        events.push(...this.#met(sent, receivedMs));
        return false;
      }
      if (!sent.isLost && heardMs(sent.to) < atMs) {
        sent.isLost = true;
        // The time of the loss is unknown. The message may still arrive, if a member was paused.
        events.push(sentEvent(sent, atMs), { atMs: atMs + 1, type: 'lost', id: sent.id });
      }
      return atMs > horizonMs - (sent.isLost ? 12 * WAIT_MS : WAIT_MS);
    });
    this.#forget(horizonMs);
    return events;
  }

  #met(sent: Sent, arrivedMs: number): RecordedEvent[] {
    const { id, from, to, sentMs, isLost } = sent;
    this.clocks.onMessage(from, sentMs, to, arrivedMs);
    const received: RecordedEvent = { atMs: this.clocks.toShared(to, arrivedMs), type: 'received', id };
    return isLost ? [received] : [sentEvent(sent, this.clocks.toShared(from, sentMs)), received];
  }

  #arrivalOf(key: string): number | undefined {
    const [first, ...others] = this.#arrivals.get(key) ?? [];
    if (others.length === 0) this.#arrivals.delete(key);
    else this.#arrivals.set(key, others);
    return first;
  }

  /** Removes arrivals of messages that nobody reported as sent. */
  #forget(horizonMs: number): void {
    for (const [key, [first = 0]] of this.#arrivals) if (first < horizonMs - WAIT_MS) this.#arrivals.delete(key);
  }
}

function sentEvent({ id, from, to, message }: Sent, atMs: number): RecordedEvent {
  return { atMs, type: 'sent', id, from, to, message };
}

/** Returns the key of a message. Both ends describe it in the same way. */
function keyOf(from: MemberId, to: MemberId, message: Out['message']): string {
  return JSON.stringify([from, to, message]);
}

/** The delay of events, so that all members have reported them and they are in order. */
const DELAY_MS = 400;
/** The time after which a silent member counts as down. */
const SILENT_MS = 1_000;
const COUNT_DELAY_MS = 1_000;

/** The number of registers that it remembers as reported to be chosen. */
const CHOSEN_MAX = 10_000;

/** Returns the state of a member that does not report. */
export type StageAfterSilence = (member: MemberId, before: MemberStage) => MemberStage;

interface KnownMember {
  /** The time of its last report, by the shared clock. */
  heardMs: number;
  stage: MemberStage;
  takesWrites: boolean;
  totals: Totals;
  counted: Totals;
}

/** Combines the reports of the members into one recording. */
export class Chronicle {
  readonly #stageAfterSilence: StageAfterSilence;
  readonly #meeting = new Meeting();
  readonly #members = new Map<MemberId, KnownMember>();
  readonly #chosen = new Set<string>();
  #voters: readonly MemberId[] = [];
  #epoch = -1;
  #events: RecordedEvent[] = [];
  #countedMs = 0;
  /** The recent number of operations of clients in a second. */
  operationsPerSecond = 0;

  constructor(stageAfterSilence: StageAfterSilence) {
    this.#stageAfterSilence = stageAfterSilence;
  }

  add(event: RecordedEvent): void {
    this.#events.push(event);
  }

  /** Continues after a time without watchers, in which no member reported. */
  resume(nowMs: number): void {
    this.#countedMs = 0;
    for (const known of this.#members.values()) known.heardMs = nowMs;
  }

  take(report: Report): void {
    const { member, epoch, members, samples, totals } = report;
    const atMs = this.#meeting.clocks.toShared(member, report.atMs);
    if (epoch > this.#epoch) {
      this.#epoch = epoch;
      this.#voters = members;
      this.#events.push({ atMs, type: 'members', epoch, members });
    }
    const known = this.#members.get(member) ?? newlyKnown(totals);
    this.#members.set(member, known);
    Object.assign(known, { heardMs: atMs, totals });
    this.#setStage(member, known, report.state === 'stopped' ? 'down' : report.state, atMs);
    this.#setCharge(member, known, report.takesWrites, atMs);
    for (const sample of samples) {
      if (sample.type === 'out') this.#meeting.onSent(member, sample);
      else if (sample.type === 'in') this.#meeting.onReceived(member, sample);
      else if (sample.type !== 'chosen' || this.#isNews(sample.register)) {
        this.#events.push({ ...sample, atMs: this.#meeting.clocks.toShared(member, sample.atMs) });
      }
    }
  }

  /** Returns the events that are complete, in the order of their times. */
  upTo(nowMs: number): RecordedEvent[] {
    const horizonMs = nowMs - DELAY_MS;
    for (const member of this.#voters) this.#look(member, nowMs);
    if (nowMs - this.#countedMs >= COUNT_DELAY_MS) this.#count(nowMs, horizonMs);
    const heardMs = (member: MemberId) => this.#members.get(member)?.heardMs ?? 0;
    this.#events.push(...this.#meeting.upTo(horizonMs, heardMs));
    const ready = this.#events.filter(({ atMs }) => atMs <= horizonMs);
    this.#events = this.#events.filter(({ atMs }) => atMs > horizonMs);
    return ready.sort((a, b) => a.atMs - b.atMs);
  }

  /** Checks whether a member is silent. */
  #look(member: MemberId, nowMs: number): void {
    const known = this.#members.get(member) ?? newlyKnown(NOTHING);
    this.#members.set(member, known);
    if (nowMs - known.heardMs < SILENT_MS) return;
    // The first missing report was due at about this time.
    const atMs = known.heardMs === 0 ? nowMs - DELAY_MS : known.heardMs + 1;
    this.#setCharge(member, known, false, atMs);
    this.#setStage(member, known, this.#stageAfterSilence(member, known.stage), atMs);
  }

  #setStage(member: MemberId, known: KnownMember, stage: MemberStage, atMs: number): void {
    if (known.stage === stage) return;
    known.stage = stage;
    this.#events.push({ atMs, type: 'state', member, state: stage });
  }

  #setCharge(member: MemberId, known: KnownMember, takesWrites: boolean, atMs: number): void {
    if (known.takesWrites === takesWrites) return;
    known.takesWrites = takesWrites;
    this.#events.push({ atMs, type: 'charge', member, takesWrites });
  }

  #count(nowMs: number, atMs: number): void {
    const seconds = (nowMs - this.#countedMs) / 1_000;
    const members = Array.from(this.#members, ([member, known]) => [member, countsOf(known, seconds)] as const);
    for (const known of this.#members.values()) known.counted = known.totals;
    this.operationsPerSecond = members.reduce((sum, [, one]) => sum + one.writesPerSecond + one.readsPerSecond, 0);
    const isFirst = this.#countedMs === 0;
    this.#countedMs = nowMs;
    if (!isFirst) this.#events.push({ atMs, type: 'counted', members: Object.fromEntries(members) });
  }

  /** Returns whether a choice is new: several members may report it. */
  #isNews(register: string): boolean {
    if (this.#chosen.has(register)) return false;
    if (this.#chosen.size >= CHOSEN_MAX) this.#chosen.clear();
    this.#chosen.add(register);
    return true;
  }
}

const NOTHING: Totals = { writes: 0, reads: 0, commits: 0, registers: 0, behindCommits: 0 };

function newlyKnown(totals: Totals): KnownMember {
  return { heardMs: 0, stage: 'joining', takesWrites: false, totals, counted: totals };
}

function countsOf({ totals, counted }: KnownMember, seconds: number): MemberCounts {
  const rate = (name: 'writes' | 'reads' | 'commits') => Math.max(0, totals[name] - counted[name]) / seconds;
  const { registers, behindCommits } = totals;
  return {
    writesPerSecond: rate('writes'),
    readsPerSecond: rate('reads'),
    commitsPerSecond: rate('commits'),
    registers,
    behindCommits,
  };
}
