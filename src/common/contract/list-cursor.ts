/*
 * The field `after` of a list holds a name, either plain or wrapped. Members and clients of 0.10.0 send both forms, and
 * such a member refuses a plain name with 410 if it has the shape of a position in a journal.
 */

/** A member, its store, and four numbers. */
const POSITION = /^[\w-]{1,32}\/.{1,128}(?:\/\d{1,15}){4}$/;
/** No name has a "~". */
const WRAPPED = /^after\/~(.*)\/0\/0\/0\/0$/;

/**
 * Returns the cursor that continues a list after a name.
 * @param name is empty for the start. Its cursor is not, because a program could take an empty one for the end.
 */
export function cursorOf(name: string): string {
  return name === '' || POSITION.test(name) ? `after/~${name}/0/0/0/0` : name;
}

/** Returns the name in a cursor, which is not validated. */
export function nameInCursor(cursor: string): string {
  return WRAPPED.exec(cursor)?.[1] ?? cursor;
}
