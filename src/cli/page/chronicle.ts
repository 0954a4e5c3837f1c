import type { MemberCounts, MemberStage, RecordedEvent } from '../../common/formats/recording.ts';
import type { Report, Totals } from '../../common/formats/trace.ts';
import type { MemberId } from '../../protocol/ballot.ts';
import { Meeting } from './meeting.ts';

/** The delay of events, so that all members have reported them and they are in order. */
const DELAY_MS = 400;
/** The time after which a silent member loses its state. */
const SILENT_MS = 1_000;
const COUNT_DELAY_MS = 1_000;

/** The number of registers that it remembers as reported to be chosen. */
const CHOSEN_MAX = 10_000;

/** Returns the state of a member's process. Only `stele dev` knows it. */
export type ProcessOf = (member: MemberId) => 'running' | 'paused' | 'down' | undefined;

interface KnownMember {
  /** The time of its last report, by the shared clock. */
  heardMs: number;
  stage: MemberStage;
  lacksQuorum: boolean;
  /** The time of the last change of these two. */
  changedMs: number;
  takesWrites: boolean;
  oneRoundTrip?: boolean | undefined;
  /** False while the member is silent, or does not know how far behind it is. */
  isLagKnown: boolean;
  totals: Totals;
  counted: Totals;
}

/** Combines the reports of the members into one recording. */
export class Chronicle {
  readonly #processOf: ProcessOf;
  readonly #meeting = new Meeting();
  readonly #members = new Map<MemberId, KnownMember>();
  readonly #chosen = new Set<string>();
  #voters: readonly MemberId[];
  #epoch = -1;
  #events: RecordedEvent[] = [];
  /** The members that have not reported since watching began. */
  #awaited = new Set<MemberId>();
  #countedMs = 0;
  /** The recent number of operations of clients in a second. */
  operationsPerSecond = 0;

  /** @param members the voters until a member reports them. */
  constructor(members: readonly MemberId[], processOf: ProcessOf = () => undefined) {
    this.#voters = members;
    this.#processOf = processOf;
  }

  /** The members whose reports say that they serve. */
  get serving(): readonly MemberId[] {
    return [...this.#members].flatMap(([member, { stage }]) => (stage === 'serving' ? member : []));
  }

  add(event: RecordedEvent): void {
    this.#events.push(event);
  }

  /** Continues after a time without watchers, in which no member reported. */
  resume(nowMs: number): void {
    this.#countedMs = 0;
    for (const member of this.#voters) this.#known(member);
    this.#awaited = new Set(this.#members.keys());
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
    const known = this.#known(member);
    if (known.totals === NOTHING) known.counted = totals;
    Object.assign(known, { heardMs: atMs, totals, isLagKnown: report.isLagKnown ?? false });
    // A report may arrive after its process has stopped.
    if (this.#stoppedStageOf(member) === undefined) {
      const stage = report.state === 'stopped' ? 'down' : report.state;
      this.#setStage(member, known, stage, atMs, stage === 'serving' && report.hasQuorum === false);
      this.#setLeader(member, known, report, atMs);
    }
    // If another page was watching, the first report has samples from before, such as the reads of `listEarlier`.
    if (!this.#awaited.delete(member)) this.#takeSamples(member, samples);
  }

  #takeSamples(member: MemberId, samples: Report['samples']): void {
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
    for (const member of new Set([...this.#voters, ...this.#members.keys()])) this.#look(member, nowMs);
    if (nowMs - this.#countedMs >= COUNT_DELAY_MS) this.#count(nowMs, horizonMs);
    const heardMs = (member: MemberId) => this.#members.get(member)?.heardMs ?? 0;
    this.#events.push(...this.#meeting.upTo(horizonMs, heardMs));
    const ready = this.#events.filter(({ atMs }) => atMs <= horizonMs);
    this.#events = this.#events.filter(({ atMs }) => atMs > horizonMs);
    return ready.sort((a, b) => a.atMs - b.atMs);
  }

  /** Sets the state of a member that cannot report it: from its process at once, or else after a silence. */
  #look(member: MemberId, nowMs: number): void {
    const known = this.#known(member);
    const stage = this.#stoppedStageOf(member) ?? this.#unreportedStageOf(member, known, nowMs);
    if (stage === undefined) return;
    known.isLagKnown = false;
    // A silence began when the first missing report was due.
    const atMs = stage === 'silent' && known.heardMs > 0 ? known.heardMs + 1 : nowMs;
    this.#setLeader(member, known, { takesWrites: false }, atMs);
    this.#setStage(member, known, stage, atMs);
  }

  #known(member: MemberId): KnownMember {
    const known = this.#members.get(member) ?? { ...UNHEARD };
    this.#members.set(member, known);
    return known;
  }

  #stoppedStageOf(member: MemberId): MemberStage | undefined {
    const process = this.#processOf(member);
    return process === 'running' ? undefined : process;
  }

  /** Returns undefined while the member's last report still counts. */
  #unreportedStageOf(member: MemberId, { stage, heardMs }: KnownMember, nowMs: number): MemberStage | undefined {
    if (this.#processOf(member) === 'running' && (stage === 'down' || stage === 'joining')) return 'joining';
    if (stage === 'down' || stage === 'failed') return stage;
    return stage === 'paused' || nowMs - heardMs >= SILENT_MS ? 'silent' : undefined;
  }

  #setStage(member: MemberId, known: KnownMember, stage: MemberStage, atMs: number, lacksQuorum = false): void {
    if (known.stage === stage && known.lacksQuorum === lacksQuorum) return;
    // The page sorts by time, so the latest state needs the latest time.
    Object.assign(known, { stage, lacksQuorum, changedMs: Math.max(atMs, known.changedMs) });
    this.#events.push({
      atMs: known.changedMs,
      type: 'state',
      member,
      state: stage,
      ...(lacksQuorum && { lacksQuorum }),
    });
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

const UNHEARD: Readonly<KnownMember> = {
  heardMs: 0,
  stage: 'silent',
  lacksQuorum: false,
  changedMs: 0,
  takesWrites: false,
  isLagKnown: false,
  totals: NOTHING,
  counted: NOTHING,
};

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
