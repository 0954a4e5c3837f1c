import type { Registers, WaitOptions } from '../index.ts';
import { assertCount, assertId, assertText } from './arguments.ts';
import { endOf } from './ends.ts';
import { ignoreRetired } from './retired.ts';

/** An epoch of an election and its leader. It ends when the next epoch has a leader. */
export interface Term {
  /** The fencing token: 1, 2, 3, … Send it with every change that the leader makes. */
  readonly epoch: number;
  /** Empty if the register of the term is retired. */
  readonly leader: string;
}

const NOBODY = '';

/** Returns the latest term of an election, or undefined if there was none. The term may have ended since. */
export async function currentTerm(registers: Registers, election: string): Promise<Term | undefined> {
  const term = await latestFrom(registers, election, 1);
  return term.epoch === 0 ? undefined : term;
}

/** Returns the latest term, given that all epochs below `from` are decided or retired. */
async function latestFrom(registers: Registers, election: string, from: number): Promise<Term> {
  const epoch = (await endOf(registers, (number) => nameOf(election, number), from)) - 1;
  if (epoch < from) return { epoch, leader: NOBODY };
  const leader = await registers.read(nameOf(election, epoch)).catch(ignoreRetired);
  // A term that is retired by now has usually ended.
  return leader === undefined ? await latestFrom(registers, election, epoch + 1) : { epoch, leader: leader as string };
}

/**
 * Elects the leader of the next epoch. One candidate wins, and all of them get the same term. Use a new `candidate` for
 * each start of a process.
 *
 * If that epoch is retired, it returns the latest term; if all terms are, it elects the leader of the first epoch that
 * is not.
 *
 * It does not detect the failure of a leader, and does not wait for its lease: `lead` does both. The old
 * leader may continue until it learns of the new term. So each system that a leader changes must store the highest
 * epoch that it has seen, in the same transaction as the change, and refuse lower ones.
 * @param candidate a new name for each start of a process. Otherwise a restarted process believes that it still leads.
 * @param ended the term to end; undefined for the first one of the election.
 * @throws BadInputError if the epoch of `ended` is not a whole number, such as the string from a database driver.
 * @throws the errors of `Registers.write`. Calling again with the same arguments is safe.
 * @example
 * const term = await elect(registers, 'billing', candidate, await currentTerm(registers, 'billing'));
 * if (term.leader === candidate) await sendInvoices(term.epoch);
 */
export async function elect(registers: Registers, election: string, candidate: string, ended?: Term): Promise<Term> {
  assertId('The candidate', candidate);
  for (let epoch = ended === undefined || ended === null ? 1 : epochAfter(ended); ;) {
    const decided = await registers.write(nameOf(election, epoch), candidate).catch(ignoreRetired);
    if (decided !== undefined) return { epoch, leader: decided.value as string };
    const latest = await latestFrom(registers, election, epoch + 1);
    if (latest.leader !== NOBODY) return latest;
    epoch = latest.epoch + 1;
  }
}

/**
 * Waits for the end of a term, and returns the next one, or the latest if that is retired. A leader should then stop.
 * The notice may come late.
 * @param options as in `Registers.waitFor`.
 */
export function nextTerm(registers: Registers, election: string, term: Term, options?: WaitOptions): Promise<Term> {
  const next = waitForNext(registers, election, term, options);
  // A leader that stops may no longer observe the promise, and its rejection must not end the process.
  next.catch(() => undefined);
  return next;
}

async function waitForNext(registers: Registers, election: string, term: Term, options?: WaitOptions): Promise<Term> {
  const epoch = epochAfter(term);
  const decided = await registers.waitFor(nameOf(election, epoch), options).catch(ignoreRetired);
  if (decided === undefined) return await latestFrom(registers, election, epoch + 1);
  return { epoch, leader: decided.value as string };
}

function epochAfter(term: Term): number {
  assertCount('The epoch of the term', term?.epoch);
  return term.epoch + 1;
}

/** Returns the name of the register that holds the leader of an epoch. */
export function nameOf(election: string, epoch: number): string {
  assertText('The name of the election', election);
  return `${election}.epoch-${epoch}`;
}
