import type { MemberState } from '../../src/common/events.ts';
import type { Received } from '../../src/common/ports.ts';
import { ballotText, recordedRegisters } from '../../src/node/observe/trace-words.ts';
import type { Change } from '../../src/protocol/register.ts';
import type { Call, Violation } from '../../test/faults/simulation/history/history.ts';
import type { Votes } from '../../test/faults/simulation/votes.ts';
import type { Passage, Witness } from '../../test/faults/simulation/witness.ts';
import type { MemberStage, RecordedEvent } from '../recording.ts';
import { Wording } from './messages.ts';

/** An event without its time. */
type Happening = RecordedEvent extends infer Event ? (Event extends unknown ? Omit<Event, 'atMs'> : never) : never;

export interface RecorderOptions {
  readonly now: () => number;
  /** Knows what is chosen. */
  readonly votes: Pick<Votes, 'chosen'>;
  readonly onEvent: (event: RecordedEvent) => void;
}

const STAGES: Record<MemberState | 'down' | 'paused', MemberStage> = {
  joining: 'joining',
  serving: 'serving',
  draining: 'draining',
  stopped: 'down',
  failed: 'failed',
  down: 'down',
  paused: 'paused',
};

/** Writes down what it is told of a simulated run, as the events of a recording. */
export class RunRecorder implements Witness {
  readonly #options: RecorderOptions;
  readonly #wording = new Wording();
  readonly #chosen = new Set<string>();
  readonly #stages = new Map<string, MemberStage>();
  readonly #cutOff = new Set<string>();
  #messages = 0;
  #epoch = 0;

  constructor(options: RecorderOptions) {
    this.#options = options;
  }

  onPosted(from: string, to: string, message: Received): Passage {
    // What a member tells every process on its prefix comes back to itself.
    const described = from === to ? [] : this.#wording.describe(message, to);
    const ids = described.map((one) => {
      this.#messages += 1;
      const id = `m${this.#messages}`;
      this.#note({ type: 'sent', id, from, to, message: one });
      return id;
    });
    const end = (type: 'received' | 'lost') => () => {
      for (const id of ids) this.#note({ type, id });
    };
    return { onArrived: end('received'), onLost: end('lost') };
  }

  onSaved(member: string, changes: readonly Change[]): void {
    this.#note({ type: 'saved', member, registers: recordedRegisters(changes, () => true) });
    for (const change of changes) this.#lookWhetherChosen(change);
  }

  onMarked(member: string, register: string): void {
    this.#note({ type: 'learned', member, register });
  }

  onEntered(epoch: number, members: readonly string[]): void {
    if (epoch <= this.#epoch) return;
    this.#epoch = epoch;
    this.#note({ type: 'members', epoch, members });
  }

  onState(member: string, state: MemberState | 'down' | 'paused', reason?: string): void {
    const stage = STAGES[state];
    const before = this.#stages.get(member);
    // A process that has failed is down as well, and its reason is worth more.
    if (before === stage || (before === 'failed' && stage === 'down')) return;
    this.#stages.set(member, stage);
    this.#note({ type: 'state', member, state: stage, ...(reason === undefined ? {} : { reason }) });
  }

  onLeadership(member: string, takesWrites: boolean): void {
    this.#note({ type: 'charge', member, takesWrites });
  }

  onCut(from: readonly string[], to: readonly string[]): void {
    const rest = to.filter((member) => !from.includes(member));
    for (const member of from.length <= rest.length ? from : rest) this.#cutOff.add(member);
    const others = [...from, ...rest].filter((member) => !this.#cutOff.has(member));
    this.#note({ type: 'cut', between: [[...this.#cutOff], others] });
  }

  onHealed(): void {
    this.#cutOff.clear();
    this.#note({ type: 'healed' });
  }

  onCalled(call: Call): void {
    const { id, client, member, register, kind } = call;
    const value = call.kind === 'write' ? { value: call.proposal.value, opId: call.proposal.opId } : {};
    this.#note({ type: 'called', id: `c${id}`, client, member, operation: kind, register, ...value });
  }

  onReturned({ id, outcome = 'unknown', seen }: Call): void {
    const value = seen === undefined ? {} : { value: seen.value };
    this.#note({ type: 'returned', id: `c${id}`, outcome, ...value });
  }

  onViolated({ property, register, detail }: Violation): void {
    this.#note({ type: 'violated', property, detail, ...(register === null ? {} : { register }) });
  }

  #lookWhetherChosen({ name: register, after: { accepted } }: Change): void {
    const chosen = this.#options.votes.chosen(register);
    if (chosen === undefined || accepted === null || this.#chosen.has(register)) return;
    this.#chosen.add(register);
    this.#note({ type: 'chosen', register, ballot: ballotText(accepted.ballot), value: chosen.value });
  }

  #note(happening: Happening): void {
    this.#options.onEvent({ atMs: this.#options.now(), ...happening } as RecordedEvent);
  }
}
