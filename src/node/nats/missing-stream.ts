import { decisionsStreamOf } from '../../common/contract/decisions-stream.ts';
import type { Clock } from '../../common/ports.ts';

/** The result of a request for the stream of decisions. */
export type Finding = 'found' | 'none' | 'no-answer';

/** The number of requests in a row that must fail. One fails while a NATS server starts or JetStream elects a leader. */
const FAILURES_MIN = 2;
const TELL_AGAIN_MS = 60_000;

interface MissingStreamOptions {
  readonly prefix: string;
  /** The keeper's position. A member writes one when it first sees a stream, and keeps it after the stream is gone. */
  readonly memory: { read(): Promise<unknown> };
  readonly clock: Pick<Clock, 'now'>;
  readonly isConnected: () => boolean;
  readonly onTrouble: (what: string) => void;
}

/**
 * Notices that a member which once had a stream of decisions finds none. JetStream gives the same answer for a stream
 * that was deleted on purpose as for one that was lost with its disk, so both count, also after a restart.
 */
export class MissingStream {
  readonly #options: MissingStreamOptions;
  #failures = 0;
  #toldMs = Number.NEGATIVE_INFINITY;

  constructor(options: MissingStreamOptions) {
    this.#options = options;
  }

  get isMissing(): boolean {
    return this.#failures >= FAILURES_MIN;
  }

  /** Records the result of a request, and reports a missing stream at intervals. */
  async note(finding: Finding): Promise<void> {
    const { prefix, memory, clock, isConnected, onTrouble } = this.#options;
    const hadStream = (await memory.read()) !== undefined;
    if (finding === 'found') {
      this.#failures = 0;
      this.#toldMs = Number.NEGATIVE_INFINITY;
    }
    // Without NATS, a request says nothing about the stream.
    if (finding === 'found' || !hadStream || !isConnected()) return;
    this.#failures += 1;
    if (!this.isMissing || clock.now() - this.#toldMs < TELL_AGAIN_MS) return;
    this.#toldMs = clock.now();
    const what = finding === 'none' ? 'is gone, or its JetStream is off or out of reach' : 'does not answer';
    onTrouble(
      `The stream ${decisionsStreamOf({ prefix })} ${what}, so its readers get no decisions. The registers keep them. Check the NATS servers with JetStream, and their disks. If the stream is lost, run "stele stream create", and the members fill it again.`,
    );
  }
}
