/* A liberty is an answer that the port allows and does not demand. The suite checks these lists against SQLite. */

/** The liberties that the store on SQLite takes in these runs. */
export const COMMON_LIBERTIES: readonly string[] = [
  'a save takes several commits',
  'a crash loses a save under way',
  'a save removes a mark',
  'a crash loses a mark',
  'a mark outlasts a crash',
  'a mark outlasts one restart and not the next',
  'a crash loses a position',
  'a position outlasts a crash that loses a mark',
  'a position outlasts one restart and not the next',
  'a crash loses a noted count',
  'the peers of an earlier epoch stay',
  'recall misses a decision',
  'a page of the journal ends early',
  'erasing takes time',
  'a carryover is gone once the store has rules',
];

/** Those that it takes too, but seldom or never in runs as small as these. */
export const RARE_LIBERTIES: readonly string[] = [
  // If two entries of the index look alike: by their hashes, or after a store with rules has replayed its journal.
  'a mark is not shown',
  'find has no answer for an untouched register',
  // While it builds a large index of names.
  'a page of names is empty before the end',
  // Between the sync and its callback.
  'a crash keeps a save that has not resolved',
];
