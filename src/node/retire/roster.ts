import type { Roster, RosterLearner, RosterVoter } from '../../common/formats/roster.ts';

/*
 * Rosters merge row by row, and each field moves one way only. So reports may be lost, repeated or late, and members that
 * hear each other end with the same roster. Whatever a roster drops to stay small makes the tools doubt more, not less.
 */

const LEARNERS_MAX = 128;
const VOTERS_MAX = 64;

export const EMPTY_ROSTER: Roster = { learners: [], voters: [] };

/** Stands for the learners that a roster had no room for, or lost. It never erases, so only an operator removes it. */
export const UNLISTED = { member: 'unlisted', storeId: 'unlisted' } as const;

export function isListed({ turns }: RosterLearner): boolean {
  return turns % 2 === 1;
}

/** Returns whether a store has left the members without word of the overwrites that it may have asked for. */
export function hasLeftInDoubt({ left, confirmedEntries }: RosterVoter): boolean {
  return left !== undefined && left.entries > confirmedEntries;
}

export function merged(roster: Roster, { learners = [], voters = [] }: Partial<Roster>): Roster {
  const allVoters = byStore([...roster.voters, ...voters], mergeVoters);
  const hasVoted = new Set(allVoters.map(({ storeId }) => storeId));
  const allLearners = byStore([...roster.learners, ...learners], mergeLearners);
  return {
    learners: fewLearners(allLearners.filter(({ storeId }) => !hasVoted.has(storeId))),
    voters: fewVoters(allVoters),
  };
}

/** Lists a store without a vote, also if an operator has removed it before. */
export function withLearner(roster: Roster, store: Pick<RosterLearner, 'member' | 'storeId'>): Roster {
  const row = roster.learners.find(({ storeId }) => storeId === store.storeId);
  return row !== undefined && isListed(row) ? roster : merged(roster, { learners: [turned(store, row)] });
}

/** Takes stores without a vote off a roster. Their rows stay, so that an older roster does not bring them back. */
export function withoutLearners(roster: Roster, storeIds: readonly string[]): Roster {
  const rows = roster.learners.filter((row) => isListed(row) && storeIds.includes(row.storeId));
  return merged(roster, { learners: rows.map((row) => turned(row, row)) });
}

function turned({ member, storeId }: Pick<RosterLearner, 'member' | 'storeId'>, row?: RosterLearner): RosterLearner {
  return { member, storeId, turns: (row?.turns ?? 0) + 1, observes: false, erasedEntries: 0 };
}

function mergeLearners(a: RosterLearner, b: RosterLearner): RosterLearner {
  return {
    ...a,
    turns: Math.max(a.turns, b.turns),
    observes: a.observes || b.observes,
    erasedEntries: Math.max(a.erasedEntries, b.erasedEntries),
  };
}

/** Every member of a later epoch has the rules of the earlier ones, so the first one to see a store gone is right. */
function mergeVoters(a: RosterVoter, b: RosterVoter): RosterVoter {
  const left =
    a.left && b.left
      ? { atMs: Math.min(a.left.atMs, b.left.atMs), entries: Math.min(a.left.entries, b.left.entries) }
      : (a.left ?? b.left);
  const confirmedEntries = Math.max(a.confirmedEntries, b.confirmedEntries);
  return { ...a, epoch: Math.max(a.epoch, b.epoch), confirmedEntries, ...(left && { left }) };
}

function byStore<Row extends { storeId: string }>(rows: readonly Row[], merge: (a: Row, b: Row) => Row): Row[] {
  const found = new Map<string, Row>();
  for (const row of rows) found.set(row.storeId, merge(found.get(row.storeId) ?? row, row));
  return [...found.values()].sort((a, b) => (a.storeId < b.storeId ? -1 : 1));
}

/** Drops the rows of removed stores first. */
function fewLearners(rows: RosterLearner[]): RosterLearner[] {
  if (rows.length <= LEARNERS_MAX) return rows;
  const unlisted = rows.find(({ storeId }) => storeId === UNLISTED.storeId);
  const kept = rows.filter((row) => row !== unlisted).sort((a, b) => Number(isListed(b)) - Number(isListed(a)));
  const dropsListed = kept.splice(LEARNERS_MAX - 1).some(isListed);
  const rest = dropsListed && !(unlisted && isListed(unlisted)) ? turned(UNLISTED, unlisted) : unlisted;
  return rest === undefined ? kept : [...kept, rest];
}

/** Drops the rows of stores that have left, the earliest first. The last one takes over their doubts. */
function fewVoters(rows: RosterVoter[]): RosterVoter[] {
  if (rows.length <= VOTERS_MAX) return rows;
  const rank = (row: RosterVoter) => (row.left === undefined ? 2 : Number(hasLeftInDoubt(row)));
  const kept = rows.sort((a, b) => rank(b) - rank(a) || b.epoch - a.epoch);
  const doubts = kept.splice(VOTERS_MAX - 1).filter(hasLeftInDoubt);
  const [latest] = doubts;
  if (latest === undefined) return kept;
  // Its id is its own, or a merge would raise the number again.
  const confirmedEntries = Math.min(...doubts.map((row) => row.confirmedEntries));
  return [...kept, { ...latest, storeId: `up to ${latest.epoch}`, confirmedEntries }];
}
