import type { MemberCounts, MemberStage, RecordedEvent, RecordedRegister } from '../recording.ts';

/** A member in the picture. */
export interface DrawnMember {
  readonly id: string;
  readonly stage: MemberStage;
  readonly reason: string | undefined;
  readonly takesWrites: boolean;
  /** Whether the writes that it takes need one round trip. Undefined if the recording does not say. */
  readonly oneRoundTrip?: boolean | undefined;
  /** Whether it votes in the present epoch. */
  readonly votes: boolean;
  /** What it has on its disk for the selected register. */
  readonly held: RecordedRegister | undefined;
  /** When that was saved last. */
  readonly savedMs: number | undefined;
}

/** A client that asked for the selected register. */
export interface DrawnCall {
  readonly id: string;
  readonly client: string;
  readonly member: string;
  readonly operation: 'write' | 'read';
  readonly value: string | undefined;
  readonly outcome: string | undefined;
  /** The value that it was answered with. */
  readonly answer: string | undefined;
}

/** What the events up to a moment add up to. */
export interface Picture {
  readonly epoch: number;
  readonly members: readonly DrawnMember[];
  readonly calls: readonly DrawnCall[];
  readonly cut: readonly [readonly string[], readonly string[]] | undefined;
  /** What was chosen for the selected register. */
  readonly chosen: { readonly ballot: string; readonly value: string } | undefined;
  readonly violation: { readonly property: string; readonly detail: string } | undefined;
  readonly counts: Readonly<Record<string, MemberCounts>>;
}

type Changing<T> = { -readonly [Key in keyof T]: T[Key] };

/** What the events so far add up to. */
export class Sum {
  readonly #register: string | undefined;
  #voters: readonly string[];
  #epoch = 0;
  readonly #members = new Map<string, Changing<DrawnMember>>();
  readonly #calls = new Map<string, Changing<DrawnCall>>();
  #cut: Picture['cut'];
  #chosen: Picture['chosen'];
  #violation: Picture['violation'];
  #counts: Picture['counts'] = {};

  constructor(members: readonly string[], register: string | undefined) {
    this.#register = register;
    this.#voters = members;
    for (const id of members) this.#member(id);
  }

  drawn(): Picture {
    const isShown = ({ id, stage }: DrawnMember) => this.#voters.includes(id) || stage !== 'down';
    const members = [...this.#members.values()].filter(isShown);
    return {
      epoch: this.#epoch,
      members: members.map((member) => ({ ...member, votes: this.#voters.includes(member.id) })),
      calls: [...this.#calls.values()],
      cut: this.#cut,
      chosen: this.#chosen,
      violation: this.#violation,
      counts: this.#counts,
    };
  }

  take(event: RecordedEvent): void {
    switch (event.type) {
      case 'saved':
      case 'learned':
        this.#store(event);
        return;
      case 'called':
      case 'returned':
        this.#call(event);
        return;
      case 'state':
        Object.assign(this.#member(event.member), { stage: event.state, reason: event.reason });
        if (event.state === 'down') this.#member(event.member).takesWrites = false;
        return;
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
        this.#cut = event.between;
        return;
      case 'healed':
        this.#cut = undefined;
        return;
      case 'chosen':
        if (event.register === this.#register) this.#chosen ??= { ballot: event.ballot, value: event.value };
        return;
      case 'violated':
        this.#violation ??= { property: event.property, detail: event.detail };
        return;
      case 'counted':
        this.#counts = event.members;
    }
  }

  #store(event: Extract<RecordedEvent, { type: 'saved' | 'learned' }>): void {
    const member = this.#member(event.member);
    if (event.type === 'learned') {
      if (event.register === this.#register && member.held) member.held = { ...member.held, decided: true };
      return;
    }
    const held = event.registers.find((one) => one.register === this.#register);
    if (held !== undefined) Object.assign(member, { held, savedMs: event.atMs });
  }

  #call(event: Extract<RecordedEvent, { type: 'called' | 'returned' }>): void {
    if (event.type === 'called') {
      if (event.register !== this.#register) return;
      const { id, client, member, operation, value } = event;
      this.#calls.set(id, { id, client, member, operation, value, outcome: undefined, answer: undefined });
      return;
    }
    const call = this.#calls.get(event.id);
    if (call !== undefined) Object.assign(call, { outcome: event.outcome, answer: event.value });
  }

  #member(id: string): Changing<DrawnMember> {
    const known = this.#members.get(id);
    if (known !== undefined) return known;
    const fresh = { id, stage: 'joining' as const, reason: undefined, takesWrites: false, votes: false };
    const member = { ...fresh, held: undefined, savedMs: undefined };
    this.#members.set(id, member);
    return member;
  }
}
