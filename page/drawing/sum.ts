import { majority } from '../../src/protocol/quorum.ts';
import type { MemberCounts, MemberStage, RecordedEvent, RecordedRegister, RecordingHeader } from '../recording.ts';
import { type Request, Requests } from './requests.ts';

/** What a member has said of itself. */
interface KnownMember {
  readonly id: string;
  stage: MemberStage;
  reason: string | undefined;
  lacksQuorum: boolean;
  takesWrites: boolean;
  /** Whether the writes that it takes need one round trip. Undefined if the recording does not say. */
  oneRoundTrip?: boolean | undefined;
  /** What it has on its disk for the selected register. */
  held: RecordedRegister | undefined;
}

/** A member in the picture. */
export interface DrawnMember extends Readonly<KnownMember> {
  /** Whether it votes in the present epoch. */
  readonly votes: boolean;
  readonly isCutOff: boolean;
  /** Its stage, or what keeps it from serving although it runs. */
  readonly condition: MemberStage | 'cut off' | 'no majority';
}

/** What the events up to a moment add up to. */
export interface Picture {
  readonly epoch: number;
  readonly members: readonly DrawnMember[];
  /** The numbers of members with a vote, and of those that serve and are not cut off. */
  readonly voters: number;
  readonly serving: number;
  /** Undefined while all members are silent. */
  readonly hasMajority: boolean | undefined;
  /** The requests for the selected register. */
  readonly calls: readonly Request[];
  /** The value of the selected register, if it is decided. */
  readonly decided: string | undefined;
  readonly violation: { readonly property: string; readonly detail: string } | undefined;
  readonly counts: Readonly<Record<string, MemberCounts>>;
}

const STOPPED: readonly MemberStage[] = ['down', 'paused', 'failed'];

/** What the events so far add up to. */
export class Sum {
  readonly #register: string | undefined;
  readonly #isComplete: boolean;
  #voters: readonly string[];
  #epoch = 0;
  readonly #members = new Map<string, KnownMember>();
  readonly #requests = new Requests();
  #cutOff: readonly string[] = [];
  #chosen: string | undefined;
  #violation: Picture['violation'];
  #counts: Picture['counts'] = {};

  constructor({ members, source }: RecordingHeader, register: string | undefined) {
    this.#isComplete = source === 'simulated';
    this.#register = register;
    this.#voters = members;
    for (const id of members) this.#member(id);
  }

  drawn(): Picture {
    const all = [...this.#members.values()];
    const voters = all.filter(({ id }) => this.#voters.includes(id));
    const serving = voters.filter(({ id, stage }) => stage === 'serving' && !this.#cutOff.includes(id));
    const hasMajority = serving.filter(({ lacksQuorum }) => !lacksQuorum).length >= majority(voters.length);
    const shown = all.filter((member) => voters.includes(member) || !['down', 'silent'].includes(member.stage));
    const calls = this.#requests.all;
    return {
      epoch: this.#epoch,
      members: shown.map((member) => this.#drawnMember(member, hasMajority)),
      voters: voters.length,
      serving: serving.length,
      hasMajority: voters.every(({ stage }) => stage === 'silent') ? undefined : hasMajority,
      calls,
      decided: this.#chosen ?? (this.#isComplete ? undefined : decisionIn(all, calls)),
      violation: this.#violation,
      counts: this.#counts,
    };
  }

  take(event: RecordedEvent): void {
    if (event.type !== 'called' || event.register === this.#register) this.#requests.take(event);
    switch (event.type) {
      case 'saved':
      case 'learned':
      case 'found':
        this.#store(event);
        return;
      case 'state': {
        const { member, state: stage, reason, lacksQuorum = false } = event;
        Object.assign(this.#member(member), { stage, reason, lacksQuorum });
        if (stage === 'down') this.#member(member).takesWrites = false;
        return;
      }
      case 'charge':
        this.#member(event.member).takesWrites = event.takesWrites;
        this.#member(event.member).oneRoundTrip = event.oneRoundTrip;
        return;
      case 'members':
        this.#voters = event.members;
        this.#epoch = event.epoch;
        for (const id of event.members) this.#member(id);
        return;
      case 'cut':
        [this.#cutOff] = event.between;
        return;
      case 'healed':
        this.#cutOff = [];
        return;
      case 'chosen':
        if (event.register === this.#register) this.#chosen ??= event.value;
        return;
      case 'violated':
        this.#violation ??= { property: event.property, detail: event.detail };
        return;
      case 'counted':
        this.#counts = event.members;
    }
  }

  #drawnMember(member: KnownMember, hasMajority: boolean): DrawnMember {
    const { id, stage, lacksQuorum, takesWrites } = member;
    const votes = this.#voters.includes(id);
    const isCutOff = this.#cutOff.includes(id);
    let condition: DrawnMember['condition'] = stage;
    if (isCutOff && !STOPPED.includes(stage)) condition = 'cut off';
    else if (stage === 'serving' && votes && (lacksQuorum || !hasMajority)) condition = 'no majority';
    return { ...member, votes, isCutOff, condition, takesWrites: takesWrites && condition === 'serving' };
  }

  #store(event: Extract<RecordedEvent, { type: 'saved' | 'learned' | 'found' }>): void {
    const member = this.#member(event.member);
    if (event.type === 'saved') {
      member.held = event.registers.find((one) => one.register === this.#register) ?? member.held;
      return;
    }
    if (event.register !== this.#register) return;
    if (event.type === 'learned') member.held &&= { ...member.held, decided: true };
    else {
      const { register, ballot, value } = event;
      member.held = { register, promised: null, accepted: { ballot, value }, decided: true };
    }
  }

  #member(id: string): KnownMember {
    const fresh = { id, stage: 'silent', reason: undefined, lacksQuorum: false, takesWrites: false } as const;
    const member = this.#members.get(id) ?? { ...fresh, held: undefined };
    this.#members.set(id, member);
    return member;
  }
}

/** Finds a decision that was made while nobody watched. Only a store or an answer shows it. */
function decisionIn(members: readonly KnownMember[], calls: readonly Request[]): string | undefined {
  const held = members.find((member) => member.held?.decided)?.held;
  return held?.accepted?.value ?? calls.find(({ answer }) => answer !== undefined)?.answer;
}
