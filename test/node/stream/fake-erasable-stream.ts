import { matcherOf } from '../../../src/common/contract/patterns.ts';
import type { ErasableStream } from '../../../src/common/stream-ports.ts';

/** A stream in memory that can be erased, and whose answers can come from a leader that is behind. */
export class FakeErasableStream implements ErasableStream {
  messages: { name: string; sequence: number; bytes: number }[] = [];
  valueBytes = 1;
  created = 0;
  lastSequence = 0;
  deniesDelete = false;
  /** The number of last sequences that the leader lacks. */
  lag = 0;

  async inspect() {
    const [lastSequence, holes] = [this.lastSequence - this.lag, this.lastSequence - this.messages.length];
    const { deniesDelete } = this;
    const created = `${this.created}`;
    const ofServer = { replicas: 1, refusesFirst: true, created };
    return {
      created,
      lastSequence,
      holes,
      storage: { deniesDelete, hasGaps: holes > 0, deletesOnly: !deniesDelete, ...ofServer },
    };
  }

  async copies() {
    return [];
  }

  async nextFrom(from: number, pattern: string) {
    const [matches, last] = [matcherOf(pattern), this.lastSequence - this.lag];
    return this.messages.find(({ name, sequence }) => sequence >= from && sequence <= last && matches(name));
  }

  async delete(deleted: number, _how: 'overwrite' | 'unlink') {
    return this.remove(({ sequence }) => sequence === deleted) > 0;
  }

  append(name: string): void {
    this.lastSequence += 1;
    this.messages.push({ name, sequence: this.lastSequence, bytes: this.valueBytes });
  }

  /** Removes messages, and returns their number. */
  protected remove(isGone: (message: { name: string; sequence: number }) => boolean): number {
    const { length } = this.messages;
    this.messages = this.messages.filter((message) => !isGone(message));
    return length - this.messages.length;
  }
}
