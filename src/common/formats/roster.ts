import * as z from 'zod/mini';

/* The stores that may have retired values, or know of some. Members save this as JSON, and tell it to each other. */

const TEXT = z.string().check(z.maxLength(256));
const WHOLE = z.int().check(z.nonnegative());

const LEARNER = z.object({
  member: TEXT,
  storeId: TEXT,
  /** How often it has appeared or was removed. It counts while this is odd, and the higher number is the later word. */
  turns: WHOLE,
  /** Whether it has said that it is an observer. */
  observes: z.boolean(),
  /** The entries of the log of retirement that it has said to have erased. */
  erasedEntries: WHOLE,
});
/** A store without a vote that has announced itself to the members. */
export type RosterLearner = z.infer<typeof LEARNER>;

const VOTER = z.object({
  member: TEXT,
  storeId: TEXT,
  /** The latest epoch in which it is known to have been a member. */
  epoch: WHOLE,
  /** The stream was erased for so many entries, and this store had no unconfirmed overwrite afterwards. */
  confirmedEntries: WHOLE,
  /** When it was first seen to be no member, and the last entry by then whose values are overwritten. */
  left: z.optional(z.object({ atMs: z.number(), entries: WHOLE })),
});
/** A store that votes, or has voted. */
export type RosterVoter = z.infer<typeof VOTER>;

const ROSTER = z.object({ learners: z.array(LEARNER), voters: z.array(VOTER) });
export type Roster = z.infer<typeof ROSTER>;

/** A roster, and whose it is. A store without a vote publishes only its own row. */
export const ROSTER_REPORT = z.object({ cluster: TEXT, storeId: TEXT, roster: ROSTER });
export type RosterReport = z.infer<typeof ROSTER_REPORT>;

/** An operator's request to take stores without a vote off the roster. It gets a `CHANGE_ANSWER`. */
export const FORGET = z.object({ forget: z.array(TEXT) });
export type ForgetRequest = z.infer<typeof FORGET>;
