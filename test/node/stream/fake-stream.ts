import type { DecisionsStream, StreamFault } from '../../../src/common/stream-ports.ts';
import type { Decision } from '../../../src/protocol/register.ts';

/** Stands for a message that JetStream knows to be lost. */
export const HOLE = '(hole)';

/** A stream in memory that can lose messages, acknowledgements and its tail, and be away. */
export class FakeStream implements DecisionsStream {
  payloadBytesMax = 100;
  created = 'first';
  messages: string[] = [];
  readonly asked = new Set<string>();
  readonly #stamps = new Map<string, number>();
  readonly #duplicates = new Set<string>();
  /** The registers that it rejects as duplicates, although it has lost their messages. */
  readonly blocked = new Set<string>();
  readonly faults: StreamFault[] = [];
  publications = 0;
  looks = 0;
  isAway = false;
  loses: 'nothing' | 'messages' | 'acknowledgements' = 'nothing';
  onStored: (name: string, sequence: number) => void = () => undefined;

  async look() {
    this.looks += 1;
    if (this.isAway) throw new Error('no answer');
    const holes = this.messages.filter((name) => name === HOLE).length;
    return { created: this.created, lastSequence: this.messages.length, holes };
  }

  wasDuplicate(name: string): boolean {
    return this.#duplicates.has(name);
  }

  report(fault: StreamFault): void {
    this.faults.push(fault);
  }

  async placeOf(name: string) {
    if (this.isAway) throw new Error('no answer');
    this.asked.add(name);
    const sequence = this.messages.indexOf(name) + 1;
    return sequence === 0 ? undefined : { sequence, stamp: `${this.#stamps.get(name)}` };
  }

  publish(name: string, { proposal }: Decision): boolean {
    this.#duplicates.delete(name);
    if (proposal.value.length > this.payloadBytesMax) return false;
    this.publications += 1;
    if (this.isAway || this.loses === 'messages') return true;
    if (this.blocked.has(name) || this.messages.includes(name)) {
      if (this.loses !== 'acknowledgements') this.#duplicates.add(name);
      return true;
    }
    this.messages.push(name);
    this.#stamps.set(name, this.publications);
    if (this.loses !== 'acknowledgements') this.onStored(name, this.messages.length);
    return true;
  }
}
