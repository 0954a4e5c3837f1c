import { setTimeout as sleep } from 'node:timers/promises';
import type { NatsConnection } from 'nats';
import { type LevelWithSilent, type Logger, pino } from 'pino';
import { prettyFactory } from 'pino-pretty';
import { runbookOf } from '../common/contract/runbook.ts';
import type { Listener, MemberEvent, MemberState } from '../common/events.ts';
import { deniedIn, serverReasonIn } from '../common/nats-libraries/nats-errors.ts';
import type { OpenProgress } from '../node/index.ts';
import { type Ballot, formatBallot, NO_BALLOT, sameBallot } from '../protocol/ballot.ts';
import { isFloor } from '../protocol/floor.ts';
import type { Refusal } from '../protocol/membership.ts';
import type { Access } from './connect/access.ts';
import { diagnose, showFailures } from './connect/dial.ts';
import { addressOf } from './connect/servers.ts';

/**
 * Creates the log of a member on standard output, one line for each event: JSON for machines, text for people.
 *
 * The process writes each line synchronously, so that the last lines of a failing member are not lost.
 */
export function createLog(level: LevelWithSilent, format: 'text' | 'json' | undefined): Logger {
  // A member continues if nobody reads its log.
  process.stdout.on('error', () => undefined);
  const { isTTY = false } = process.stdout;
  const pretty = prettyFactory({
    translateTime: 'SYS:HH:MM:ss.l',
    hideObject: true,
    colorize: isTTY,
    messageFormat: ({ msg, runbook }) => (runbook === undefined ? `${msg}` : `${msg}\n    See ${runbook}`),
  });
  const isText = format === undefined ? isTTY : format === 'text';
  return pino(
    { level, base: null, timestamp: pino.stdTimeFunctions.isoTime },
    { write: (line) => void process.stdout.write(isText ? pretty(line) : line) },
  );
}

/** The interval at which a repeated message is logged, with a count. */
const REPEAT_MS = 10_000;
/** The number of messages with their own count. All others share one, so memory stays bounded. */
const KINDS_MAX = 100;

const STATES: Readonly<Record<MemberState, string>> = {
  joining: 'joining: looking for the other members',
  serving: 'serving',
  draining: 'draining: completing the requests in progress, and refusing new ones',
  stopped: 'stopped',
  failed: 'failed: it no longer answers',
};

const REFUSALS: Readonly<Record<Refusal, string>> = {
  'not-a-member': 'it is not in the membership',
  'other-cluster': 'it belongs to another cluster',
  'other-members': 'its store names other members: all stores must be made with the same --members',
  'other-stores': 'it belongs to another cluster with the same name and members, but other stores',
  'lost-disk': 'its store is not the one that is known here. Its disk was lost, and its votes must not count',
  'old-copy': 'its store is older than it was. A backup was restored, and its votes must not count',
  'second-process': 'another process ran under its name from the same start of its store: a copy, or an old copy',
};

type Line = readonly [level: 'debug' | 'info' | 'warn' | 'error', message: string, fields?: object];

/** Events of single operations, batches and heartbeats, which are logged at `debug` only. */
const OF_BATCHES: readonly MemberEvent['type'][] = [
  'decided',
  'committed',
  'answered',
  'asked',
  'opening',
  'proposed',
  'welcomed',
];
/** Events that may come with every request. */
const REPEATED: readonly MemberEvent['type'][] = ['peer-refused', 'overloaded', 'trouble'];

/** Creates a listener that logs the events of a member. */
export function logEvents(log: Logger, now: () => number = Date.now): Listener {
  const countOf = createLimiter(now);
  const logOpening = logOpeningBallots(log);
  return (event) => {
    if (event.type === 'opening') logOpening(event.opening.ballot);
    if (OF_BATCHES.includes(event.type) && !log.isLevelEnabled('debug')) return;
    const [level, message, fields] = lineOf(event);
    if (!REPEATED.includes(event.type)) return log[level]({ ...fields }, message);
    const times = countOf(message, event.type === 'overloaded' ? event.requests : 1);
    if (times > 0) log[level]({ ...fields, times }, times === 1 ? message : `${message} (${times} times)`);
  };
}

/** Creates a function that logs the first fast accept at each ballot. */
function logOpeningBallots(log: Logger): (ballot: Ballot) => void {
  let last = NO_BALLOT;
  return (next) => {
    if (sameBallot(next, last)) return;
    last = next;
    const ballot = formatBallot(next);
    log.info({ ballot }, `writes in one round trip, ${isFloor(next) ? `at its floor ${ballot}` : 'as the home'}`);
  };
}

function lineOf(event: MemberEvent): Line {
  switch (event.type) {
    case 'state': {
      const { state, reason } = event;
      // The process ends with the reason of a failure, so here it is only a field.
      if (state === 'failed') return ['error', STATES.failed, { state, reason }];
      return ['info', reason === undefined ? STATES[state] : `${STATES[state]}: ${reason}`, { state, reason }];
    }
    case 'peer-up': {
      const { member: peer, incarnation } = event;
      return ['info', `hears ${peer} (incarnation ${incarnation})`, { peer, incarnation }];
    }
    case 'peer-down': {
      const { member: peer, silentMs } = event;
      const silence = `${(silentMs / 1_000).toFixed(1)} s`;
      return [
        'warn',
        `has not heard ${peer} for ${silence}: it is down, or one of the two has lost NATS`,
        { peer, silentMs, runbook: runbookOf('peer-down') },
      ];
    }
    case 'peer-refused': {
      const { member: peer, refusal } = event;
      const runbook = runbookOf(refusal);
      return ['warn', `ignores ${peer}: ${REFUSALS[refusal]}`, { peer, refusal, runbook }];
    }
    case 'clash':
      if (event.clash !== null) {
        return ['error', `refuses all requests: ${event.clash}`, { runbook: runbookOf('other-cluster') }];
      }
      return ['info', 'accepts requests again: no other cluster uses the prefix'];
    case 'charge':
      return ['info', event.takesWrites ? 'takes the writes' : 'leaves the writes to others'];
    case 'overloaded':
      return ['warn', 'overloaded: dropped requests of members'];
    case 'trouble':
      return ['warn', event.what, { runbook: event.runbook }];
    case 'asked':
      return ['debug', `asked the members: ${summary(event.requests)}`];
    case 'opening':
      return ['debug', `opened ${event.opening.writes.length} registers`];
    case 'proposed':
      return ['debug', `finished ${event.isOpening ? 'an opening' : 'rounds'} of ${event.outcomes.length} registers`];
    case 'welcomed':
      return ['debug', `was welcomed by ${event.by} within ${event.tookMs.toFixed(1)} ms`];
    case 'answered':
      return ['debug', `answered ${event.to}: ${summary(event.replies)}`];
    case 'committed':
      return ['debug', `committed ${event.registers} registers in ${event.tookMs.toFixed(1)} ms`];
    case 'decided':
      return ['debug', `register ${event.name} is decided`];
  }
}

/** Summarizes messages, such as `2 prepare, 5 accept`. */
function summary(entries: readonly { readonly type: string }[]): string {
  const counts = new Map<string, number>();
  for (const { type } of entries) counts.set(type, (counts.get(type) ?? 0) + 1);
  return [...counts].map(([type, count]) => `${count} ${type}`).join(', ');
}

/** Counts repeated messages. Returns the count when the message may be logged again, and 0 in between. */
function createLimiter(now: () => number): (message: string, times: number) => number {
  const counts = new Map<string, { loggedMs: number; times: number }>();
  return (message, times) => {
    const key = counts.has(message) || counts.size < KINDS_MAX ? message : 'any other';
    const { loggedMs, times: before } = counts.get(key) ?? { loggedMs: Number.NEGATIVE_INFINITY, times: 0 };
    const isDue = now() - loggedMs >= REPEAT_MS;
    counts.set(key, isDue ? { loggedMs: now(), times: 0 } : { loggedMs, times: before + times });
    return isDue ? before + times : 0;
  };
}

/** The time before the first message. A restarting server is back within it. */
const FIRST_PAUSE_MS = 2_000;
const NEXT_PAUSE_MS = 30_000;

/**
 * Logs the reason why there is no connection to NATS, at intervals, until the returned function is called. The NATS
 * library keeps trying without a reason, so this tries each server too.
 * @param lost the connection, if there was one.
 */
export function logOutage(log: Logger, access: Access, lost?: NatsConnection): () => void {
  const outage = new AbortController();
  const { signal } = outage;
  const follow = async () => {
    for (let pauseMs = FIRST_PAUSE_MS; ; pauseMs = NEXT_PAUSE_MS) {
      await sleep(pauseMs, undefined, { signal });
      const failures = await diagnose(access);
      if (signal.aborted) return;
      if (failures.length === 0) {
        warnIfAdvertised(log, access, lost?.getServer());
        continue;
      }
      const runbook = runbookOf(failures.some(({ isThere }) => isThere) ? 'STELE_NATS_TURNED_AWAY' : 'nats-lost');
      log.warn({ runbook }, `has no connection to NATS, and keeps trying. ${showFailures(failures)}`);
    }
  };
  follow().catch(() => undefined);
  return () => outage.abort();
}

/** Warns if the library waits for an address that NATS has advertised, while a configured server accepts the member. */
function warnIfAdvertised(log: Logger, { servers }: Access, address: string | undefined): void {
  if (!address || servers.some((server) => addressOf(server).toLowerCase() === address.toLowerCase())) return;
  log.warn(
    { server: address, runbook: runbookOf('nats-lost') },
    `waits for ${address}, an address that NATS advertises, although a server of --nats answers. If members cannot reach such addresses, as behind a load balancer, give the NATS servers \`cluster { no_advertise: true }\``,
  );
}

/** Logs when the connection of a member to NATS is lost and back, until it is closed. */
export async function logConnection(log: Logger, access: Access, connection: NatsConnection): Promise<void> {
  let endOutage: (() => void) | undefined;
  let lastError: unknown;
  for await (const status of connection.status()) {
    const { type, data } = status;
    if (type === 'disconnect' && endOutage === undefined) {
      // Each failed attempt repeats this status.
      endOutage = logOutage(log, access, connection);
      log.warn('lost the connection to NATS. Nothing is lost: operations wait, or their outcome is unknown');
    } else if (type === 'reconnect') {
      endOutage?.();
      endOutage = undefined;
      lastError = undefined;
      log.info({ server: data }, `connected to NATS again, at ${data}`);
    } else if (type === 'ldm') {
      log.warn('the NATS server is shutting down: switching to another one, or waiting for its return');
    } else if (type === 'error' && deniedIn(status) === undefined) {
      // The member itself reports denials, with their effects.
      const error = [data, serverReasonIn(status, connection)].filter(Boolean).join(': ');
      if (error !== lastError) log.error({ code: data }, `NATS reports an error: ${error}`);
      lastError = error;
    }
  }
  endOutage?.();
}

/** The time before the first line, and between two. */
const PAUSE_MS = 5_000;

const STEPS: Readonly<Record<OpenProgress['step'], string>> = {
  check: 'checks its store',
  migrate: 'converts its store to the current format',
  index: 'completes the index of its store',
};

/** Creates a listener that logs the progress of opening a store, if that takes long. */
export function logOpening(log: Logger, now: () => number = Date.now): (progress: OpenProgress) => void {
  let loggedMs = now();
  return ({ step, commit, lastCommit }) => {
    if (now() - loggedMs < PAUSE_MS) return;
    loggedMs = now();
    const percent = Math.floor((100 * commit) / lastCommit);
    log.info({ step, commit, lastCommit }, `${STEPS[step]}: ${percent} %`);
  };
}
