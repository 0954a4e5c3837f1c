import type { ErasableStream } from '../ports.ts';
import { isReached, type Run, type StreamIndex } from './stream-index.ts';
import { walk } from './walk.ts';

/** The pause after a batch of messages was read: at most 12,800 a second. */
export const READ_PAUSE_MS = 20;

/** One turn of the eraser's work on a stream. */
export interface Turn {
  readonly stream: ErasableStream;
  readonly index: StreamIndex;
  /** Returns whether other work is due, or the index is no longer valid. */
  isOver(): boolean;
  /** Returns whether the sequences of the index still mean what they did, and the stream's leader has them all. */
  isCurrent(): Promise<boolean>;
  /** Runs a request that returns the number of messages that it removed, and then leaves JetStream time for others. */
  remove(request: () => Promise<number>): Promise<void>;
  pause(forMs: number): Promise<void>;
}

/** A way to remove retired decisions from the stream. */
export interface Remover {
  /** Removes the messages that the marks of a scope have passed, and trims the runs of the index. */
  removePassed(turn: Turn, scope: string): Promise<void>;
  /**
   * Removes the messages of a pattern that matches retired names only.
   * @returns whether none is left.
   */
  removeMatching(turn: Turn, pattern: string): Promise<boolean>;
}

/**
 * Deletes one message at a time, after reading its name. No consumer moves, on any server.
 *
 * The values of a name that is retired as a whole are overwritten. Those that a mark has passed are not: they may come by
 * the thousand each second, and for each overwrite JetStream syncs a file, or rewrites a block of 4 MiB.
 */
export const DELETER: Remover = {
  async removePassed(turn, scope) {
    const { index } = turn;
    for (const run of index.runsOf(scope)) {
      if (!isReached(scope, run, index.rules)) continue;
      if (await turn.isCurrent()) await deletePassed(turn, scope, run);
      if (turn.isOver()) return;
    }
  },

  async removeMatching(turn, pattern) {
    const { stream, index } = turn;
    if (!(await turn.isCurrent())) return false;
    for (let from = 1; ; ) {
      const message = await stream.nextFrom(from, pattern);
      if (message === undefined) return true;
      if (!index.isValid) return false;
      await turn.remove(async () => Number(await stream.delete(message.sequence, 'overwrite')));
      if (turn.isOver()) return false;
      from = message.sequence + 1;
    }
  },
};

async function deletePassed({ stream, index, remove }: Turn, scope: string, run: Run): Promise<void> {
  const { first, last, count } = run;
  for await (const messages of walk((from) => stream.nextFrom(from, `${scope}.>`), first, last)) {
    if (!index.isValid) return;
    const passed = messages.filter(({ name }) => index.isPassed(scope, name));
    const deleteAll = () => Promise.all(passed.map(({ sequence }) => stream.delete(sequence, 'unlink')));
    await remove(async () => (await deleteAll()).filter(Boolean).length);
  }
  if (run.count === count) index.trim(scope, run, index.rules);
}
