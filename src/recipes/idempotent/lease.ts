import { LRUCache } from 'lru-cache';
import type { Registers } from '../../index.ts';
import { untyped } from '../doubles.ts';
import { endOf } from '../ends.ts';
import type { Settings } from './options.ts';
import { type ClaimNote, decidedWithin, type Step, type Steps, splitLine } from './steps.ts';

/*
 * A lease ends `leaseMs` after its claim, but processes share no clock. A process that has known a claim for that long
 * on its own monotonic clock is certain. One that meets the claim later has only the wall clock of the runner to
 * compare with its own. If that says that the lease is over, it first asks the runner, in `<claim>.asked`. A runner
 * within its lease answers in `<claim>.alive`, which proves that the clocks differ; then only monotonic time counts.
 *
 * If the answer is late, a successor starts early. That costs a second run with a higher attempt, never a second result.
 *
 * A lease that is renewed consists of terms, to each of which this applies. The claim is the first, and `<claim>.1`,
 * `<claim>.2`, … follow. A claim without `termMs` has one term, which is its whole lease.
 */

export type ClaimStep = Step & ClaimNote;

/** A stretch of a lease, and the register that began it. */
export interface Term extends Pick<ClaimStep, 'winner' | 'startedMs' | 'leaseMs'> {
  readonly name: string;
}

/** The time that a runner has for its answer. */
const ANSWER_MS = 1_000;
export const NOTHING = new Uint8Array();

/** The time at which this process first saw each of the latest terms, by the id of its write. */
const firstSeenMs = new LRUCache<string, number>({ max: 10_000 });

/** Returns the fields of a claim that describe a lease which begins now. */
export function newLease({ leaseMs, leaseMsMax }: Pick<Settings, 'leaseMs' | 'leaseMsMax'>) {
  return { startedMs: Date.now(), leaseMs: leaseMsMax, termMs: leaseMsMax > leaseMs ? leaseMs : undefined };
}

/** Returns the rest of a term if it had begun when this process first saw it. The true rest is not longer. */
export function leftAtMostMs({ winner, leaseMs }: Term): number {
  const seenMs = firstSeenMs.get(winner) ?? performance.now();
  firstSeenMs.set(winner, seenMs);
  return seenMs + leaseMs - performance.now();
}

/** Returns the time before the claim of another call may be taken over. 0 if it may be now. */
export async function leaseLeftMs(steps: Steps, claim: ClaimStep): Promise<number> {
  const term = await latestTerm(steps, claim);
  const leftMs = await termLeftMs(steps.registers, term);
  if (leftMs > 0) return leftMs;
  const latest = await latestTerm(steps, claim);
  return latest.name === term.name ? 0 : Math.max(1, leftAtMostMs(latest));
}

/** Returns the time before a term is over. 0 if it is. */
export async function termLeftMs(registers: Registers, term: Term, signal?: AbortSignal): Promise<number> {
  const atMostMs = leftAtMostMs(term);
  if (atMostMs <= 0) return 0;
  const byWallClockMs = term.startedMs + term.leaseMs - Date.now();
  if (byWallClockMs > 0) return Math.min(byWallClockMs, atMostMs);
  await registers.write(`${term.name}.asked`, NOTHING, { signal });
  const alive = await decidedWithin(registers, `${term.name}.alive`, Math.min(ANSWER_MS, atMostMs), signal);
  return alive === undefined ? 0 : Math.max(0, leftAtMostMs(term));
}

export function firstTerm(steps: Steps, { number, winner, startedMs, leaseMs, termMs = leaseMs }: ClaimStep): Term {
  return { name: steps.nameOf(number), winner, startedMs, leaseMs: termMs };
}

async function latestTerm(steps: Steps, claim: ClaimStep): Promise<Term> {
  const first = firstTerm(steps, claim);
  if (claim.termMs === undefined) return first;
  const registers = untyped(steps.registers);
  const nameOf = (number: number) => `${first.name}.${number}`;
  const end = await endOf(registers, nameOf, 1);
  const found = end === 1 ? undefined : await registers.find(nameOf(end - 1));
  return found === undefined ? first : { ...splitLine<Term>(found.bytes).line, name: found.name, winner: found.winner };
}
