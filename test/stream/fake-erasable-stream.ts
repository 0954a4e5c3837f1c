import { matcherOf } from '../../src/contract/patterns.ts';
import type { ErasableStream } from '../../src/stream-ports.ts';

/** A stream in memory that can be erased, and whose answers can come from a leader that is behind. */
export class FakeErasableStream implements ErasableStream {
  messages: { name: string; sequence: number; bytes: number }[] = [];
  valueBytes = 1;
  created = 0;
  lastSequence = 0;
  removal: 'delete' | 'purge' = 'delete';
  /** The number of last sequences that the leader lacks. */
  lag = 0;

  async inspect() {
    const [lastSequence, holes] = [this.lastSequence - this.lag, this.lastSequence - this.messages.length];
    const storage = { removal: this.removal, hasGaps: holes > 0, deletesOnly: this.removal === 'delete', replicas: 1 };
    return { created: `${this.created}`, lastSequence, holes, storage };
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

  async purge(pattern: string, before = Number.POSITIVE_INFINITY) {
    const matches = matcherOf(pattern);
    return this.remove(({ name, sequence }) => matches(name) && sequence < before);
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
