/*
 * The session of a process begins with the capabilities of its release, and continues with hexadecimal digits. Peers save
 * the session, so even after a restart they know what a member that is down would understand.
 */

export const SESSION_PREFIX = '6-sr';

/** Returns whether a process speaks version 6 of the messages: it knows floors and retirement. */
export function speaksVersion6(session: string): boolean {
  return session.startsWith('6-');
}

/** Returns whether a process can apply a strict mark. Any other would stop at it. */
export function knowsStrictMarks(session: string): boolean {
  return session.startsWith('6-s');
}

export function knowsRegions(session: string): boolean {
  return session.startsWith('6-sr');
}
