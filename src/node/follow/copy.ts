/*
 * The one way in which decisions are copied out of a journal. The target says which registers of a page it lacks. It
 * takes those that the journal marks as decided, and the others are read from all members.
 */

import type { ReadResult } from '../../common/contract/outcomes.ts';
import { isRetired } from '../../common/contract/retirement.ts';
import type { PulledRegister } from '../../common/formats/journal.ts';
import { decisionIn } from '../../protocol/catch-up.ts';
import type { Decide } from '../../protocol/messages.ts';
import { isOfEpochs } from '../../protocol/register.ts';

/** Receives a copy: this member's acceptor, the stream of decisions, a list, or a file. */
export interface Target {
  /** Returns those of the registers whose decision it still needs. */
  lacking(names: readonly string[]): readonly string[] | Promise<readonly string[]>;
  /** Takes decisions. The copy waits for a promise that it returns. */
  take(decides: readonly Decide[]): unknown;
}

/** Reads a register from all members. The result is undefined if the member continues in another epoch. */
export type QuorumRead = (name: string, done: (result: ReadResult | undefined) => void) => void;

/** The states of some registers, in the answers in which they arrive. */
type Answers = Iterable<readonly PulledRegister[]> | AsyncIterable<readonly PulledRegister[]>;

/** Some registers of a journal, and a way to their states. */
export interface Offer {
  readonly names: readonly string[];
  /** An offer that has to fetch the states calls `lacking` before each request. */
  statesOf(names: readonly string[], lacking: Target['lacking']): Answers;
}

/** The most decisions that are taken together, so that an acceptor's votes do not wait for long. */
const TAKEN_MAX = 512;

/** Offers the registers of a page that came with its proposals. */
export function offerOf(registers: readonly PulledRegister[]): Offer {
  return { names: [...new Set(registers.map(({ name }) => name))], statesOf: () => [registers] };
}

/**
 * Copies the decisions that the target lacks and the journal marks. Registers of epochs mean nothing elsewhere.
 *
 * The values of one page may take a slow link many seconds. So the target takes each answer at once: a failure does not
 * lose it, other copies into the same target skip it, and a coordinator that waits for this member sees it advance.
 * @returns the number of registers that the target lacked, and those of them that are left to `copyByReads`.
 */
export async function copyFlagged(
  { names, statesOf }: Offer,
  target: Target,
  rules = { decisionIn },
): Promise<{ readonly lacking: number; readonly unmarked: readonly string[] }> {
  const lacking = await target.lacking(names.filter((name) => !isOfEpochs(name)));
  const unmarked = new Set(lacking);
  const stillLacking = async (some: readonly string[]) => {
    const still = new Set(await target.lacking(some));
    for (const name of some) if (!still.has(name)) unmarked.delete(name);
    return some.filter((name) => still.has(name));
  };
  for await (const answer of statesOf(lacking, stillLacking)) {
    const decides: Decide[] = [];
    for (const held of answer) {
      const { name } = held;
      const decision = rules.decisionIn(held);
      if (decision !== null && unmarked.delete(name)) decides.push({ type: 'decide', name, decision });
    }
    for (let from = 0; from < decides.length; from += TAKEN_MAX)
      await target.take(decides.slice(from, from + TAKEN_MAX));
  }
  return { lacking: lacking.length, unmarked: [...unmarked] };
}

/**
 * Reads registers, and copies those that are decided.
 * @returns the registers that are still undecided, and those whose read failed.
 */
export async function copyByReads(
  names: readonly string[],
  target: Target,
  read: QuorumRead,
): Promise<{ readonly undecided: readonly string[]; readonly failed: ReadonlySet<string> }> {
  const results = await Promise.all(
    names.map((name) => new Promise<ReadResult | undefined>((done) => read(name, done))),
  );
  const decides: Decide[] = [];
  const undecided: string[] = [];
  const failed = new Set<string>();
  for (const [at, name] of names.entries()) {
    const result = results[at];
    if (result?.outcome === 'decided') decides.push({ type: 'decide', name, decision: result.decision });
    // Another member's rule is not enough to skip a register. It stays undecided until the target has that rule too.
    else if (result?.outcome === 'empty' || isRetired(result)) undecided.push(name);
    else failed.add(name);
  }
  if (decides.length > 0) await target.take(decides);
  return { undecided, failed };
}
