import { LRUCache } from 'lru-cache';
import type { Registers } from '../../index.ts';
import { untyped } from '../doubles.ts';
import { endOf } from '../ends.ts';
import { type ClaimNote, decidedWithin, joinLine, type Step, type Steps, splitLine } from './steps.ts';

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
interface Term extends Pick<ClaimStep, 'winner' | 'startedMs' | 'leaseMs'> {
  readonly name: string;
}

/** The time that a runner has for its answer. */
const ANSWER_MS = 1_000;
/** The time before a runner listens for the question, so that quick handlers cost no subscription, even under load. */
const LISTEN_AFTER_MS = 300;
/** A lease outlasts the loss of one renewal. */
const RENEWALS_A_TERM = 3;
const NOTHING = new Uint8Array();

/** The time at which this process first saw each of the latest terms, by the id of its write. */
const firstSeenMs = new LRUCache<string, number>({ max: 10_000 });

/** Returns the rest of a term if it had begun when this process first saw it. The true rest is not longer. */
function leftAtMostMs({ winner, leaseMs }: Term): number {
  const seenMs = firstSeenMs.get(winner) ?? performance.now();
  firstSeenMs.set(winner, seenMs);
  return seenMs + leaseMs - performance.now();
}

/** Returns the time before the claim of another call may be taken over. 0 if it may be now. */
export async function leaseLeftMs(steps: Steps, claim: ClaimStep): Promise<number> {
  for (let term = await latestTerm(steps, claim); ; ) {
    const leftMs = await termLeftMs(steps.registers, term);
    if (leftMs > 0) return leftMs;
    const latest = await latestTerm(steps, claim);
    if (latest.name === term.name) return 0;
    term = latest;
  }
}

async function termLeftMs(registers: Registers, term: Term): Promise<number> {
  const atMostMs = leftAtMostMs(term);
  if (atMostMs <= 0) return 0;
  const byWallClockMs = term.startedMs + term.leaseMs - Date.now();
  if (byWallClockMs > 0) return Math.min(byWallClockMs, atMostMs);
  await registers.write(`${term.name}.asked`, NOTHING);
  const alive = await decidedWithin(registers, `${term.name}.alive`, Math.min(ANSWER_MS, atMostMs));
  return alive === undefined ? 0 : Math.max(0, leftAtMostMs(term));
}

function firstTerm(steps: Steps, { number, winner, startedMs, leaseMs, termMs = leaseMs }: ClaimStep): Term {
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

/**
 * Renews the lease of a claim, and answers for its runner.
 * @param sinceMs the beginning of the lease, by `performance.now()`.
 * @returns a function that ends this.
 */
export function holdLease(steps: Steps, claim: ClaimStep, sinceMs: number): () => void {
  const registers = untyped(steps.registers);
  const first = firstTerm(steps, claim);
  const untilMs = sinceMs + claim.leaseMs;
  leftAtMostMs(first);
  const stopAnswering = answerFor(registers, first.name, untilMs);
  if (claim.termMs === undefined) return stopAnswering;

  let stopAnsweringRenewal: (() => void) | undefined;
  let isHeld = true;
  const renew = async (number: number) => {
    const leaseMs = Math.min(first.leaseMs, Math.ceil(untilMs - performance.now()));
    if (leaseMs <= 0) return;
    const name = `${first.name}.${number}`;
    const written = await registers.write(name, joinLine({ startedMs: Date.now(), leaseMs })).catch(() => undefined);
    if (!isHeld) return;
    stopAnsweringRenewal?.();
    stopAnsweringRenewal = answerFor(registers, name, untilMs);
    // A renewal that failed is repeated under its number, so the numbers have no gap.
    timer = tryLater(() => renew(written === undefined ? number : number + 1), first.leaseMs / RENEWALS_A_TERM);
  };
  let timer = tryLater(() => renew(1), Math.max(0, sinceMs + first.leaseMs / RENEWALS_A_TERM - performance.now()));
  return () => {
    isHeld = false;
    clearTimeout(timer);
    stopAnswering();
    stopAnsweringRenewal?.();
  };
}

/** Answers the question about a term until `untilMs`. Returns a function that ends this. */
function answerFor(registers: Registers, name: string, untilMs: number): () => void {
  let ending: AbortController | undefined;
  const answer = async () => {
    ending = new AbortController();
    const asked = await decidedWithin(registers, `${name}.asked`, untilMs - performance.now(), ending.signal);
    if (asked !== undefined && performance.now() < untilMs) await registers.write(`${name}.alive`, NOTHING);
  };
  // Without the answer, others go by their wall clocks.
  const timer = tryLater(answer, LISTEN_AFTER_MS);
  return () => {
    clearTimeout(timer);
    ending?.abort();
  };
}

/** Runs work after a delay. Its failure costs a lease at most, and must not end the process. */
function tryLater(work: () => Promise<void>, delayMs: number): ReturnType<typeof setTimeout> {
  return setTimeout(() => void work().catch(() => undefined), delayMs);
}
