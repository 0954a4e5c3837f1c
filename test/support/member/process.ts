import { SESSION_PREFIX } from '../../../src/protocol/capabilities.ts';
import type { Credentials } from '../../../src/protocol/membership.ts';

/** Makes a session of this release from a word. */
export function sessionOf(word: string): string {
  return word.startsWith(SESSION_PREFIX) ? word : SESSION_PREFIX + word;
}

/**
 * The process of a member as the others have met it, unless said otherwise: its third start. Its session is always one of
 * this release, so that no test sees it ignored for its age instead of the reason under test.
 */
export function processOf(member: string, over: Partial<Credentials> = {}): Credentials {
  const known = { cluster: 'c', member, storeId: `disk-of-${member}`, epoch: 0, incarnation: 3 };
  return { ...known, commits: 0, ...over, session: sessionOf(over.session ?? `session-of-${member}`) };
}
