import type { Command } from 'commander';
import {
  AnswerTooLargeError,
  RefusedError,
  SteleError,
  UnavailableError,
  UnknownOutcomeError,
} from '../common/contract/errors.ts';
import { deniedBy, natsFaultOf } from '../common/nats-libraries/nats-errors.ts';
import { asError } from '../common/thrown.ts';
import { systemReason } from './admin/files/system-reason.ts';
import { printLine, say } from './output.ts';

/** The exit codes. The help of each command says which of them it uses, and for what. */
export const EXIT = Object.freeze({
  /** Success: written, read, drained, a quorum exists. */
  ok: 0,
  /** A write lost, or a register is empty. A member, or `stele dev`, failed while it ran. */
  otherwise: 1,
  /** A flag, a name or a value is invalid. Nothing was started. */
  badInput: 2,
  /** There is no reliable answer: unknown, unavailable, refused for now, or NATS cannot be reached or used. */
  unavailable: 3,
  /** The store is missing, or cannot be used. A restart does not help. */
  storeRefused: 4,
  /** A native package for stores is missing, or does not load. A restart does not help. */
  driverMissing: 5,
  /** The name is retired. Unlike 1 it does not mean empty or lost, and unlike 3 a retry does not help. */
  retired: 6,
  /** A register has two decisions, or a lost one. Unlike 1 it is never a failure of the command itself. */
  differ: 7,
  // Those that run another command pass on its exit code. Their own are rare elsewhere; `timeout` has the last four too.
  /** The command was started, and killed because the lease ended. */
  leaseEnded: 123,
  /** The wait is over, and the command was not started. */
  waitOver: 124,
  /** stele failed, and the command was not started. */
  notStarted: 125,
  /** The command cannot be executed. */
  notExecutable: 126,
  /** The command does not exist. */
  notFound: 127,
});

type Meaning = readonly [exitCode: number, outcome: string, status: number];

/** The exit code of each failure, and the outcome and code that `--json` prints for it. */
const FAILURES: Readonly<Record<string, Meaning>> = {
  STELE_BAD_INPUT: [EXIT.badInput, 'refused', 400],
  STELE_RETIRED: [EXIT.retired, 'refused', 410],
  STELE_UNKNOWN: [EXIT.unavailable, 'unknown', 504],
  STELE_UNAVAILABLE: [EXIT.unavailable, 'unavailable', 504],
  STELE_WAIT_TIMEOUT: [EXIT.unavailable, 'unavailable', 504],
  STELE_NATS_UNREACHABLE: [EXIT.unavailable, 'refused', 503],
  STELE_NATS_TURNED_AWAY: [EXIT.unavailable, 'refused', 403],
  STELE_NATS_UNFIT: [EXIT.unavailable, 'refused', 503],
  STELE_SERVICE_STOPPED: [EXIT.unavailable, 'refused', 503],
  STELE_STORE_EXISTS: [EXIT.storeRefused, 'refused', 409],
  STELE_NO_STORE: [EXIT.storeRefused, 'failed', 500],
  STELE_STORE_LOCKED: [EXIT.storeRefused, 'failed', 500],
  STELE_STORE_VERSION: [EXIT.storeRefused, 'failed', 500],
  STELE_STORE_CORRUPT: [EXIT.storeRefused, 'failed', 500],
  STELE_NOT_ADMITTED: [EXIT.storeRefused, 'failed', 500],
  STELE_PREFIX_TAKEN: [EXIT.storeRefused, 'failed', 500],
  STELE_DRIVER_MISSING: [EXIT.driverMissing, 'failed', 500],
};

/**
 * Creates the action of a command from a function that returns the exit code. It reports a failure as a sentence on
 * standard error and, with `--json`, as an object on standard output. `STELE_DEBUG` adds the stack traces.
 * @param ifOther the exit code of failures without their own. For clients it is that of `unknown`, because a bug is
 * not an answer.
 */
export function action<Args extends unknown[]>(ifOther: number, body: (...args: Args) => Promise<number>) {
  return async (...args: Args): Promise<void> => {
    try {
      process.exitCode = await body(...args);
    } catch (failure) {
      const error = explained(failure);
      say(`stele: ${sentenceOf(error)}`);
      const runbook = runbookIn(error);
      if (runbook !== undefined) say(`See ${runbook}`);
      if (error instanceof UnknownOutcomeError && error.isRetryable && error.opId !== '') {
        say(`To settle it, repeat the command with --op-id '${error.opId}'.`);
      }
      if (process.env.STELE_DEBUG !== undefined) say(stacksOf(error));
      if ((args.at(-1) as Command).opts().json) await printLine(JSON.stringify(asJson(error))).catch(() => undefined);
      process.exitCode = exitCodeOf(error, ifOther);
    }
  };
}

export function exitCodeOf(failure: unknown, ifOther: number): number {
  return meaningOf(explained(failure))?.[0] ?? ifOther;
}

export function sentenceOf(failure: unknown): string {
  const error = explained(failure);
  if (error instanceof SteleError) return error.message;
  const text = asError(error).message;
  return `Unexpected error: ${text} (Set STELE_DEBUG=1 for the stack trace.)`;
}

/** Returns the entry of the runbook for an error. */
export function runbookIn(error: unknown): string | undefined {
  return error instanceof SteleError ? error.runbook : undefined;
}

function meaningOf(error: unknown): Meaning | undefined {
  if (!(error instanceof SteleError)) return undefined;
  if (error instanceof RefusedError) {
    return [[400, 413].includes(error.status) ? EXIT.badInput : EXIT.unavailable, 'refused', error.status];
  }
  if (error instanceof AnswerTooLargeError) {
    return [error.outcome === 'lost' ? EXIT.otherwise : EXIT.unavailable, error.outcome, 413];
  }
  return FAILURES[error.code];
}

function asJson(error: unknown): Record<string, unknown> {
  const [, outcome, code] = meaningOf(error) ?? [EXIT.otherwise, 'failed', 500];
  const reason = error instanceof SteleError ? error.code : 'STELE_UNEXPECTED';
  // Undefined fields are left out.
  const { opId, winner } = Object(error) as { opId?: string; winner?: string };
  return {
    outcome,
    code,
    error: sentenceOf(error),
    reason,
    runbook: runbookIn(error),
    opId: opId || undefined,
    winner,
  };
}

/** Adds the missing sentence to an error of NATS or of the system. Returns any other error unchanged. */
export function explained(error: unknown): unknown {
  if (error instanceof SteleError || !(error instanceof Error)) return error;
  switch (natsFaultOf(error)) {
    case 'permissions': {
      const { operation, subject } = deniedBy(error) ?? {};
      const denied = operation === undefined ? 'what this command needs' : `to ${operation} on ${subject}`;
      // Whoever may subscribe to all inboxes reads the answers of other users.
      const advice = subject?.startsWith('_INBOX.')
        ? 'Set --inbox-prefix to an inbox that it permits.'
        : 'Permit it on the NATS server, or use another user.';
      return new RefusedError(403, `NATS does not permit this user ${denied}, so there is no answer. ${advice}`, error);
    }
    case 'authentication':
      return new RefusedError(403, 'NATS no longer accepts the credentials of this user. Check them.', error);
    case 'closed':
      return new UnavailableError('The connection to NATS was lost before there was an answer. Try again.', error);
  }
  if (
    (error as NodeJS.ErrnoException).code === 'ERR_MODULE_NOT_FOUND' &&
    /^Cannot find package 'nats'/.test(error.message)
  ) {
    const sentence = `The package nats, which stele needs, is not installed beside it. Install it: "yarn add nats", "npm install nats", "pnpm add nats" or "bun add nats".`;
    return new UnavailableError(sentence, error);
  }
  if (!['EMFILE', 'ENFILE', 'ENOMEM', 'EAGAIN'].includes(String((error as NodeJS.ErrnoException).code))) return error;
  const sentence = `This machine lacks resources for the command: ${systemReason(error)}. End other programs, or raise the limit (ulimit -n for open files), and try again.`;
  return new UnavailableError(sentence, error);
}

function stacksOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const stack = error.stack ?? error.message;
  return error.cause === undefined ? stack : `${stack}\ncaused by ${stacksOf(error.cause)}`;
}
