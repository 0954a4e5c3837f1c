import type { Registers, WaitOptions } from '../index.ts';
import { endOf } from './ends.ts';

/** An epoch of an office and its leader. It ends when the next epoch has a leader. */
export interface Term {
  /** The fencing token: 1, 2, 3, … Send it with every change that the leader makes. */
  readonly epoch: number;
  readonly leader: string;
}

/** Returns the latest term of an office, or undefined if there was none. The term may have ended since. */
export async function currentTerm(registers: Registers, office: string): Promise<Term | undefined> {
  const epoch = (await endOf(registers, (number) => nameOf(office, number), 1)) - 1;
  return epoch === 0 ? undefined : { epoch, leader: (await registers.read(nameOf(office, epoch))) as string };
}

/**
 * Elects the leader of the next epoch. One candidate wins, and all of them get the same term.
 *
 * It does not detect the failure of a leader: use heartbeats. A false alarm only costs a change of leader. The old
 * leader may continue until it learns of the new term. So each system that a leader changes must store the highest
 * epoch that it has seen, in the same transaction as the change, and refuse lower ones.
 * @param candidate a new name for each start of a process. Otherwise a restarted process believes that it still leads.
 * @param ended the term to end; undefined for the first one of the office.
 * @throws the errors of `Registers.write`. Calling again with the same arguments is safe.
 * @example
 * const term = await elect(registers, 'billing', candidate, await currentTerm(registers, 'billing'));
 * if (term.leader === candidate) await lead(term.epoch);
 */
export async function elect(registers: Registers, office: string, candidate: string, ended?: Term): Promise<Term> {
  const epoch = (ended?.epoch ?? 0) + 1;
  const { value } = await registers.write(nameOf(office, epoch), candidate);
  return { epoch, leader: value as string };
}

/**
 * Waits for the end of a term, and returns the next one. A leader should then stop. The notice may come late.
 * @param options as in `Registers.waitFor`.
 */
export function nextTerm(registers: Registers, office: string, term: Term, options?: WaitOptions): Promise<Term> {
  const epoch = term.epoch + 1;
  const next = registers.waitFor(nameOf(office, epoch), options);
  const found = next.then(({ value }) => ({ epoch, leader: value as string }));
  found.catch(() => undefined); // As `waitFor`: a leader that leaves may not look at it any more.
  return found;
}

const nameOf = (office: string, epoch: number) => `${office}.epoch-${epoch}`;
