import type { Clock } from '../../common/ports.ts';
import type { StreamMessage } from '../../common/stream-ports.ts';
import type { Turn } from './removal.ts';
import { RequestWindow } from './request-window.ts';
import { blockOf, forgetSequences, type Run, sequencesOf } from './stream-index.ts';
import { type Range, rangesAfter } from './walk.ts';

const UNLINKS_MAX = 512;
const OVERWRITES_MAX = 64;

/** A request for the first message in a range that matches a pattern. */
interface Search extends Range {
  readonly pattern: string;
}

/**
 * Deletes messages in batches, each right after reading its name. No consumer moves, on any server.
 *
 * The values of a name that is retired as a whole are overwritten. Those that a mark has passed are not: they may come by
 * the thousand each second, and for each overwrite JetStream syncs a file, or rewrites a block of 4 MiB.
 */
export class Deleter {
  readonly #clock: Clock;
  readonly #windows = { unlink: new RequestWindow(UNLINKS_MAX), overwrite: new RequestWindow(OVERWRITES_MAX) };

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Removes the messages that marks have passed, for all marks together, in the order of the stream. */
  async removePassed(turn: Turn): Promise<void> {
    const { index } = turn;
    for (const runs of groupsOf(index.reachedRuns())) {
      const before = runs.map((run) => ({ run, arrivals: run.arrivals }));
      const sequences = [...new Set(runs.flatMap(sequencesOf))].sort((a, b) => a - b);
      const gone = await this.#unlinkPassed(turn, sequences);
      if (gone === undefined) return;
      for (const { run, arrivals } of before) {
        forgetSequences(run, gone);
        if (run.arrivals === arrivals) index.trim(run);
      }
      if (turn.isOver()) return;
    }
  }

  /** Shares each batch among the patterns, in rotation, so that a large one does not hold up a small one. */
  async removeMatching(turn: Turn): Promise<void> {
    const { index } = turn;
    await this.#repeatUnconfirmed(turn);
    while (index.patterns.size > 0 && !turn.isOver()) {
      const shares = index.nextSearches(this.#windows.overwrite.size);
      const searches = shares.flatMap(({ pattern, ranges }) => ranges.map((range) => ({ ...range, pattern })));
      const found = await this.#deleteFound(turn, searches, 'overwrite');
      if (found === undefined) return;
      for (const { pattern, ranges } of shares) {
        const messages = found.splice(0, ranges.length);
        const left = ranges.flatMap((range, at) => (messages[at] ? rangesAfter(range, messages[at].sequence) : []));
        index.noteSearched(pattern, ranges.length, left);
      }
    }
  }

  /** Keeps failing while JetStream does, so that the problem stays visible although the message is hidden. */
  async #repeatUnconfirmed(turn: Turn): Promise<void> {
    const { stream, index } = turn;
    for (const sequence of [...index.unconfirmed]) {
      if (!(await turn.isCurrent())) return;
      const isHidden = (await stream.nextFrom(sequence, '>'))?.sequence !== sequence;
      if (isHidden && index.isValid) await deleteOne(turn, sequence, 'overwrite');
      else index.unconfirmed.delete(sequence);
    }
  }

  /** Returns the sequences that it has deleted. Undefined if the index is no longer valid. */
  async #unlinkPassed(turn: Turn, sequences: readonly number[]): Promise<ReadonlySet<number> | undefined> {
    const gone = new Set<number>();
    const searches = sequences.map((sequence) => ({ pattern: '>', from: sequence, to: sequence }));
    while (searches.length > 0) {
      const found = await this.#deleteFound(turn, searches.splice(0, this.#windows.unlink.size), 'unlink');
      if (found === undefined) return undefined;
      for (const message of found) if (message && turn.index.isPassed(message.name)) gone.add(message.sequence);
    }
    return gone;
  }

  /**
   * Sends all searches at once, and then deletes the retired messages among the answers at once.
   * @returns the message of each search. Undefined if the index is no longer valid.
   */
  async #deleteFound(
    turn: Turn,
    searches: readonly Search[],
    how: 'overwrite' | 'unlink',
  ): Promise<(StreamMessage | undefined)[] | undefined> {
    const { stream, index } = turn;
    const [isCurrent, roundTripMs] = await this.#timed(() => turn.isCurrent());
    if (!isCurrent) return undefined;
    const [answers, readMs] = await this.#timed(() =>
      Promise.all(searches.map(({ from, pattern }) => stream.nextFrom(from, pattern))),
    );
    if (!index.isValid) return undefined;
    const found = searches.map(({ to }, at) => (answers[at] && answers[at].sequence <= to ? answers[at] : undefined));
    const isDue = (name: string) => (how === 'unlink' ? index.isPassed(name) : index.rules.covers(name));
    const due = new Set(found.flatMap((message) => (message && isDue(message.name) ? message.sequence : [])));
    const deleteAt = (sequence: number) => deleteOne(turn, sequence, how);
    const deleteAll = () =>
      how === 'overwrite' ? turn.overwriteAll([...due], deleteAt) : Promise.all([...due].map(deleteAt));
    const deletingMs = await turn.remove(how, async () => (await deleteAll()).filter(Boolean).length, roundTripMs);
    const bytes = answers.reduce((sum, message) => sum + (message?.bytes ?? 0), 0);
    const busyMs = Math.max(readMs - roundTripMs, deletingMs);
    this.#windows[how].adjust({ requests: searches.length, bytes, busyMs, roundTripMs });
    return found;
  }

  async #timed<Result>(request: () => Promise<Result>): Promise<readonly [Result, tookMs: number]> {
    const startedMs = this.#clock.now();
    return [await request(), this.#clock.now() - startedMs];
  }
}

async function deleteOne({ stream, index }: Turn, sequence: number, how: 'overwrite' | 'unlink'): Promise<boolean> {
  // The sequences may have been reused while the record of overwrites was saved.
  if (!index.isValid) return false;
  if (how === 'overwrite') index.unconfirmed.add(sequence);
  const wasThere = await stream.delete(sequence, how);
  index.unconfirmed.delete(sequence);
  return wasThere;
}

/** Groups runs that are in order, so that each group fills a batch, and no two groups overlap in the stream. */
function* groupsOf(runs: readonly Run[]): Generator<readonly Run[]> {
  let [start, messages] = [0, 0];
  for (const [at, run] of runs.entries()) {
    messages += sequencesOf(run).length;
    const next = runs[at + 1];
    if (next !== undefined && (messages < UNLINKS_MAX || blockOf(next.first) === blockOf(run.first))) continue;
    yield runs.slice(start, at + 1);
    [start, messages] = [at + 1, 0];
  }
}
