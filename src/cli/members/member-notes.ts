import { succession } from '../../protocol/succession.ts';
import { say } from '../output.ts';

/** Names the home of a new cluster, as a sentence. */
export function sentenceOfHome(members: readonly string[]): string {
  return `The home, which takes the writes, is ${succession(members)[0]}: its id sorts first.`;
}

/** Warns of a cluster of two, which looks safer than a single member but is down more often. */
export function warnOfTwo(members: readonly unknown[]): void {
  if (members.length !== 2) return;
  say('stele: warning: A cluster of two members needs both to serve. It takes three to survive the loss of one.');
}
