/*
 * The field `after` of a list holds a name. Release 0.1.4 had a position in a journal there instead, and its programs
 * begin a list again when a member refuses their position with 410. While a cluster has members of both releases, such
 * a program may take a name from this release to a member of that one, which would refuse it with 400. So these
 * programs get the name wrapped as a position in a store that does not exist.
 */

/** A position of release 0.1.4: a member, its store, and four numbers. */
const POSITION = /^([\w-]{1,32})\/(.{1,128})(?:\/\d{1,15}){4}$/;
const STORE_ID = /^[0-9a-f]{32}$/;
/** No name has a "~". */
const WRAPPED = /^after\/~(.*)\/0\/0\/0\/0$/;

export function wrappedCursor(name: string): string {
  return `after/~${name}/0/0/0/0`;
}

/** Returns the name itself, unless a member could take it for a position. */
export function cursorOf(name: string): string {
  return POSITION.test(name) ? wrappedCursor(name) : name;
}

/** Returns the name in a cursor, which is not validated. */
export function nameInCursor(cursor: string): string {
  return WRAPPED.exec(cursor)?.[1] ?? cursor;
}

/** Returns whether a cursor is a position of release 0.1.4, rather than a name such as `logs/web/2026/12/25/23`. */
export function isJournalPosition(cursor: string, members: readonly string[]): boolean {
  const [, member = '', storeId = ''] = POSITION.exec(cursor) ?? [];
  return !WRAPPED.test(cursor) && (STORE_ID.test(storeId) || members.includes(member));
}
