import { hostname, userInfo } from 'node:os';
import { asSender } from '../../common/contract/retirement.ts';

/** Names the user and the machine that run this command, for the record of a rule. */
export function localSender(): string {
  return asSender(`${userName()}@${hostname()}`);
}

function userName(): string {
  try {
    return userInfo().username;
  } catch {
    // A container may run with a user id that has no name.
    return String(process.getuid?.() ?? '');
  }
}
