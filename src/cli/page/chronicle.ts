import type { MemberCounts, MemberStage, RecordedEvent } from '../../common/formats/recording.ts';
import type { Report, Totals } from '../../common/formats/trace.ts';
import type { MemberId } from '../../protocol/ballot.ts';
import { Meeting } from './meeting.ts';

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
  oneRoundTrip?: boolean | undefined;
  /** False while the member is silent, or does not know how far behind it is. */
  isLagKnown: boolean;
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
    Object.assign(known, { heardMs: atMs, totals, isLagKnown: report.isLagKnown ?? false });
    this.#setStage(member, known, report.state === 'stopped' ? 'down' : report.state, atMs);
    this.#setLeader(member, known, report, atMs);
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
    known.isLagKnown = false;
    // The first missing report was due at about this time.
    const atMs = known.heardMs === 0 ? nowMs - DELAY_MS : known.heardMs + 1;
    this.#setLeader(member, known, { takesWrites: false }, atMs);
    this.#setStage(member, known, this.#stageAfterSilence(member, known.stage), atMs);
  }

  #setStage(member: MemberId, known: KnownMember, stage: MemberStage, atMs: number): void {
    if (known.stage === stage) return;
    known.stage = stage;
    this.#events.push({ atMs, type: 'state', member, state: stage });
  }

  #setLeader(
    member: MemberId,
    known: KnownMember,
    report: Pick<Report, 'takesWrites' | 'oneRoundTrip'>,
    atMs: number,
  ): void {
    const { takesWrites } = report;
    const oneRoundTrip = takesWrites ? report.oneRoundTrip : undefined;
    if (known.takesWrites === takesWrites && known.oneRoundTrip === oneRoundTrip) return;
    Object.assign(known, { takesWrites, oneRoundTrip });
    this.#events.push({ atMs, type: 'charge', member, takesWrites, oneRoundTrip });
  }

  #count(nowMs: number, atMs: number): void {
    const seconds = (nowMs - this.#countedMs) / 1_000;
    const heard = [...this.#members].filter(([, { totals }]) => totals !== NOTHING);
    const members = heard.map(([member, known]) => [member, countsOf(known, seconds)] as const);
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
  return { heardMs: 0, stage: 'joining', takesWrites: false, isLagKnown: false, totals, counted: totals };
}

function countsOf({ totals, counted, isLagKnown }: KnownMember, seconds: number): MemberCounts {
  const rate = (name: 'writes' | 'reads' | 'commits') => Math.max(0, totals[name] - counted[name]) / seconds;
  const { registers, behindCommits } = totals;
  return {
    writesPerSecond: rate('writes'),
    readsPerSecond: rate('reads'),
    commitsPerSecond: rate('commits'),
    registers,
    behindCommits: isLagKnown ? behindCommits : null,
  };
}
