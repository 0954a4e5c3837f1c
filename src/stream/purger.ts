import type { StoredDecision } from './page-check.ts';
import { READ_PAUSE_MS, type Remover, type Turn } from './removal.ts';
import { isPassed, isReached, type Run, type StreamIndex } from './stream-index.ts';
import { walk } from './walk.ts';

/*
 * This file exists for streams that releases 0.2.x have created. They forbid deleting a message, so they are purged, on
 * servers where that moves no consumer. There are two kinds of purge, and neither can match a live decision:
 *
 * - Everything below a name with a mark, up to the first message there that is not retired. This is the fast way.
 * - A pattern that matches retired names only. This is for whole names, and for the messages after that first one.
 */

/** The number of waiting patterns at which no more are looked for. */
const PATTERNS_MAX = 4_096;

export const PURGER: Remover = {
  async removePassed(turn) {
    for (const scope of new Set(turn.index.reachedRuns().map((run) => run.scope))) {
      await purgeScope(turn, scope);
      if (turn.isOver()) return;
    }
  },

  async removeMatching({ stream, index, isOver, remove }) {
    while (index.patterns.size > 0 && !isOver()) {
      for (const { pattern, ranges } of index.nextSearches(1)) {
        await remove('purge', () => stream.purge(pattern));
        index.noteSearched(pattern, ranges.length, []);
      }
    }
  },
};

async function purgeScope(turn: Turn, scope: string): Promise<void> {
  const { index } = turn;
  await purgePassedRuns(turn, scope);
  for (const [at, run] of index.runsOf(scope).entries()) {
    if (!isReached(run, index.rules)) continue;
    if (index.patterns.size >= PATTERNS_MAX) return;
    await sortOut(turn, run, at === 0 && isRead(index, run));
    if (turn.isOver()) return;
  }
}

/** Purges the first runs of a scope, as far as its marks have passed them entirely. */
async function purgePassedRuns(turn: Turn, scope: string): Promise<void> {
  const { index } = turn;
  const runs = index.runsOf(scope);
  const end = runs.findIndex((run) => !isRead(index, run) || !isPassed(run, index.rules));
  const passed = runs.slice(0, end === -1 ? undefined : end).map((run) => ({ run, arrivals: run.arrivals }));
  const last = passed.at(-1)?.run.last;
  if (last === undefined) return;
  await purgeUpTo(turn, scope, last);
  for (const { run, arrivals } of passed) if (run.arrivals === arrivals) index.trim(run);
}

/**
 * Reads a run that has retired messages, but cannot be purged as a whole.
 * @param isFirst whether the scope has no live message before the run.
 */
async function sortOut(turn: Turn, run: Run, isFirst: boolean): Promise<void> {
  const { stream, index } = turn;
  const { scope, first, last, arrivals } = run;
  if (!(await turn.isCurrent())) return;
  const messages: StoredDecision[] = [];
  const unread = [{ from: first, to: last }];
  for await (const some of walk((from) => stream.nextFrom(from, `${scope}.>`), unread)) messages.push(...some);
  messages.sort((a, b) => a.sequence - b.sequence);
  // A range without an answer may hide a live message.
  const endsPurge = ({ name, sequence }: StoredDecision) =>
    !index.rules.covers(name) || unread.some(({ from }) => from < sequence);
  const live = isFirst ? messages.findIndex(endsPurge) : 0;
  const leading = messages.splice(0, live === -1 ? messages.length : live).at(-1);
  if (leading !== undefined) await purgeUpTo(turn, scope, leading.sequence);
  for (const { name } of messages) if (index.rules.covers(name)) index.addPatternOf(name);
  if (run.arrivals === arrivals) index.trim(run);
  await turn.pause(READ_PAUSE_MS);
}

async function purgeUpTo(turn: Turn, scope: string, last: number): Promise<void> {
  if (await turn.isCurrent()) await turn.remove('purge', () => turn.stream.purge(`${scope}.>`, last + 1));
}

/** Returns whether the index knows every message up to the end of a run. */
function isRead({ unread }: StreamIndex, { last }: Run): boolean {
  return last < (unread[0]?.from ?? Number.POSITIVE_INFINITY);
}
