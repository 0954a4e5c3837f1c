import { matcherOf } from '../../src/contract/patterns.ts';
import type { ErasableStream } from '../../src/ports.ts';

/** A stream in memory that can be purged, and whose answers can come from a replica that is behind. */
export class FakeErasableStream implements ErasableStream {
  messages: { name: string; sequence: number }[] = [];
  created = 0;
  lastSequence = 0;
  /** The number of last sequences that the answering replica lacks. */
  lag = 0;

  async inspect() {
    const { lastSequence } = this;
    return { created: `${this.created}`, lastSequence, holes: lastSequence - this.messages.length, deniesPurge: false };
  }

  async nextFrom(from: number) {
    return this.messages.find(({ sequence }) => sequence >= from && sequence <= this.lastSequence - this.lag);
  }

  async purge(pattern: string, before?: number) {
    return this.remove(pattern, before).length;
  }

  append(name: string): void {
    this.lastSequence += 1;
    this.messages.push({ name, sequence: this.lastSequence });
  }

  /** Purges messages, and returns their names. */
  protected remove(pattern: string, before = Number.POSITIVE_INFINITY): string[] {
    const matches = matcherOf(pattern);
    const gone = new Set(this.messages.filter(({ name, sequence }) => matches(name) && sequence < before));
    this.messages = this.messages.filter((message) => !gone.has(message));
    return [...gone].map(({ name }) => name);
  }
}
