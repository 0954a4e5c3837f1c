import type { Registers } from '../../index.ts';
import { assertFunction, assertOptions, assertText, refuse } from '../arguments.ts';
import { clientOf } from '../doubles.ts';
import type { Term } from '../leader.ts';
import { Election, LEASE_MS_MAX } from './election.ts';
import { answerQuestions, Follower } from './follower.ts';
import { Lease, waitOutEarlierTerms } from './lease.ts';
import { link, never, race, sleep, withGrace } from './tasks.ts';

/** A term of this process. */
export interface OwnTerm extends Term {
  /** Aborts when the work must stop: the term is lost or cannot be confirmed, or the caller's signal has aborted. */
  readonly signal: AbortSignal;
}

export interface LeadOptions {
  /** Ends the work and the campaign. `lead` then resigns, and throws the reason. */
  readonly signal?: AbortSignal | undefined;
  /**
   * How long a leader may work without reaching the members, and so how long its successor waits after a crash: 100 to
   * 60,000 ms. The default, 15,000 ms, outlasts the loss of a member or a NATS server. Candidates may differ in it.
   */
  readonly leaseMs?: number | undefined;
}

type Work<Result> = (term: OwnTerm) => Result | Promise<Result>;

/** NATS can send requests to a frozen member for 12 seconds, with the pings of `deploy/nats`. */
export const LEASE_MS = 15_000;
const LEASE_MS_MIN = 100;
/** Leaves room for the names below it. */
const ELECTION_LENGTH_MAX = 200;
/** The names that the platform and axios give the error of an aborted call. */
const ABORT_NAMES: readonly unknown[] = ['AbortError', 'CanceledError'];

/**
 * Campaigns in an election, also through outages, and runs the work whenever this process leads. If the term is lost,
 * the work's signal aborts; once the work has ended, its result or error is dropped and the campaign goes on. If the
 * work returns or throws by itself, this resigns and does the same.
 *
 * Two processes work at once only if one is paused or ignores its signal. So each system that the work changes must
 * store the highest epoch that it has seen, in the same transaction as the change, and refuse lower ones.
 *
 * After `options.signal` has aborted, the lease is renewed until the work has ended. If the work then throws, its
 * error passes through, unless it or a `cause` is the reason, an `AbortError` or the `CanceledError` of axios.
 *
 * A resignation needs the members, and all earlier terms must be over. A winner that leaves waits about three seconds
 * for that. If it has to give up, its successor waits as after a crash.
 *
 * If no member answers, also because the prefix is wrong, this warns once and keeps trying. It can continue an
 * election of `elect`: it deposes that leader, and waits for one lease.
 * @throws the reason of `options.signal`, after the work has ended and this has resigned.
 * @throws BadInputError for an invalid argument.
 * @throws RefusedError if NATS denies a permission (403), the connection is closed, or the registers are disposed of.
 * @throws RetiredError if the whole election is retired.
 * @example
 * await lead(registers, 'billing', async ({ epoch, signal }) => {
 *   while (!signal.aborted) await sendNextInvoice(epoch, signal);
 * }, { signal: shutdown });
 */
export async function lead<Result>(
  registers: Registers,
  election: string,
  work: (term: OwnTerm) => Result | Promise<Result>,
  options: LeadOptions = {},
): Promise<Result> {
  assertFunction('The work', work);
  assertOptions(options);
  // A signal in the place of the options would never stop the work.
  if ('aborted' in options) refuse('The argument options', options, 'an object such as { signal }');
  return await race(options.signal, (stop) => campaign(electionOf(registers, election, options), work, stop));
}

function electionOf(registers: Registers, name: string, { leaseMs = LEASE_MS }: LeadOptions): Election {
  const client = Object(registers) === registers ? clientOf(registers) : undefined;
  if (client?.ping === undefined) refuse('The argument registers', registers, 'from createRegisters or stele/testing');
  assertText('The name of the election', name);
  if (name.length > ELECTION_LENGTH_MAX) refuse('The election', name, `at most ${ELECTION_LENGTH_MAX} characters long`);
  assertLeaseMs(leaseMs);
  return new Election(client.untyped(), name, leaseMs);
}

/** @throws BadInputError unless the option is the length of a lease. */
export function assertLeaseMs(leaseMs: number): void {
  if (Number.isInteger(leaseMs) && leaseMs >= LEASE_MS_MIN && leaseMs <= LEASE_MS_MAX) return;
  refuse('The option leaseMs', leaseMs, `a whole number of milliseconds from ${LEASE_MS_MIN} to ${LEASE_MS_MAX}`);
}

async function campaign<Result>(election: Election, work: Work<Result>, stop: AbortSignal): Promise<Result> {
  const follower = new Follower(election);
  let epoch = await election.firstLook(stop);
  // A candidate that may not use pings must not win an epoch. Nobody has epoch 0, so this only tries the permissions.
  await election.ping(0, undefined, stop);
  for (; ; epoch = await election.latestEpoch(epoch + 1, stop)) {
    if (epoch > 0) await follower.untilVacant(epoch, stop);
    if (!(await runFor(election, epoch + 1, stop))) continue;
    const lease = new Lease(election, epoch + 1);
    const done = await serve(election, epoch + 1, lease, work, stop);
    if (done !== undefined) return done.result;
    if (lease.isDeposed) follower.distrustPings();
  }
}

/** Returns whether this candidate wins an epoch. It settles its write, since an abandoned one can still win. */
function runFor(election: Election, epoch: number, stop: AbortSignal): Promise<boolean> {
  stop.throwIfAborted();
  // The others may hear of a win before the winner does. But a loser that went on answering would hide a dead leader.
  const answerForALease = async (signal: AbortSignal) => {
    const untilOver = (running: AbortSignal) => sleep(election.leaseMs, running);
    await race(signal, untilOver, (running) => election.answerPings(epoch, running));
    return await never(signal);
  };
  const win = (signal: AbortSignal) => election.win(epoch, signal);
  return withGrace(election.quickMs, stop, (signal) => race(signal, answerForALease, win));
}

/**
 * Works in an epoch that this candidate has won, and records its end, even if the work never began.
 * @returns the result, if the work has returned by itself; undefined if the term is lost.
 */
async function serve<Result>(
  election: Election,
  epoch: number,
  lease: Lease,
  work: Work<Result>,
  stop: AbortSignal,
): Promise<{ readonly result: Result } | undefined> {
  // The caller's signal stops the work, but not the lease: that is renewed until the work has ended.
  const ending = new AbortController();
  const { signal } = ending;
  const unlinks = [link(ending, stop), link(ending, lease.signal)];
  let hasWaited = false;
  let isLeaving = true;
  const resign = (patience: AbortSignal) =>
    hasWaited ? election.note(epoch, 'ended', patience) : endUnbegun(election, epoch, lease.wonMs, patience);
  try {
    lease.alongside((held) => election.answerPings(epoch, held));
    lease.alongside(() => lease.keepRenewing());
    lease.alongside((held) => answerQuestions(election, epoch, held));
    await waitOutEarlierTerms(election, epoch, lease.wonMs, signal);
    hasWaited = true;
    await election.noteIfQuick(epoch, 'began', signal);
    await lease.renew(signal);
    signal.throwIfAborted();
    const result = await work({ epoch, leader: election.candidate, signal });
    signal.throwIfAborted();
    return { result };
  } catch (error) {
    throwUnlessLost(error, lease, stop);
    isLeaving = false;
    return undefined;
  } finally {
    lease.release();
    for (const unlink of unlinks) unlink();
    // A leader that leaves waits for no outage, and a failure here must not hide the outcome of its work.
    if (isLeaving) await withGrace(election.quickMs, AbortSignal.abort(), resign).catch(() => undefined);
    else await withGrace(election.quickMs, stop, resign);
  }
}

/** Finishes the wait of a term and records its end, unless it is retired or a later term has begun meanwhile. */
function endUnbegun(election: Election, epoch: number, wonMs: number, stop: AbortSignal): Promise<void> {
  const end = async (signal: AbortSignal) => {
    await waitOutEarlierTerms(election, epoch, wonMs, signal);
    await election.note(epoch, 'ended', signal);
  };
  const untilNeedless = async (signal: AbortSignal) => {
    while ((await election.leaseMsOf(epoch, signal)) !== undefined) {
      if (await election.has(await election.latestEpoch(epoch + 1, signal), 'began', signal)) return;
      await sleep(election.quickMs, signal);
    }
  };
  return race(stop, end, untilNeedless);
}

/** Throws the error that ends the campaign, unless only the term has ended. */
function throwUnlessLost(error: unknown, lease: Lease, stop: AbortSignal): void {
  if (stop.aborted) throw isAbort(error, stop.reason) ? stop.reason : error;
  if (lease.failure !== undefined) throw lease.failure.error;
  // After a pause, the work may be refused for its epoch before the timer of the lease fires.
  if (lease.leftMs() > 0 && !lease.signal.aborted) throw error;
}

/** Returns whether an error, or one of its causes, is the reason of a signal or reports an aborted call. */
function isAbort(error: unknown, reason: unknown): boolean {
  // A set also visits the elements that are added to it meanwhile, and ends a cycle.
  const causes = new Set([error]);
  for (const cause of causes) causes.add(Object(cause).cause);
  return causes.has(reason) || [...causes].some((cause) => ABORT_NAMES.includes(Object(cause).name));
}
