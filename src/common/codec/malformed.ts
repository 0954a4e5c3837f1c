/** An error for bytes that no codec writes, or for a value that it cannot write. The caller decides what that means. */
export class Malformed extends Error {
  override readonly name = 'Malformed';
}

/** The most entries of a list. */
export const ENTRIES_MAX = 10_000;
/** The highest number: the most that a ballot's text can hold, see `parseBallot`. */
export const NUMBER_MAX = 999_999_999_999_999;

/** Thrown for a record of a kind that this release does not know. A later one may. */
export class UnknownKind extends Malformed {}
