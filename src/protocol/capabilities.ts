/*
 * The session of a process begins with the capabilities of its release, and continues with hexadecimal digits. Members
 * compare its start only, so a release may append to the prefix.
 */

/** Floors and retirement (`6-`), strict marks (`s`) and regions (`r`). Members of 0.10.0 use each only if all have it. */
const REQUIRED = '6-sr';

/** `v` is no hexadecimal digit, so a later release can tell 0.11 from 0.4 to 0.10, whose sessions are alike. */
export const SESSION_PREFIX = `${REQUIRED}v`;

/** Returns whether a process lacks a capability that members rely on. Its votes and requests must not count. */
export function isTooOld(session: string): boolean {
  return !session.startsWith(REQUIRED);
}
