import { createInbox, type NatsConnection } from 'nats';
import * as z from 'zod';
import { RefusedError, UnavailableError } from '../../../common/contract/errors.ts';
import { jsonIn } from '../../../common/contract/json-bytes.ts';
import type { ServiceStatus } from '../../../common/contract/status.ts';
import { followStatus } from '../../../common/nats-libraries/connection-status.ts';
import { listenToEnd } from '../../../common/nats-libraries/guarded-callbacks.ts';
import { send } from '../../../common/nats-libraries/sending.ts';
import { after, every } from '../../../common/timing/timers.ts';
import { STATUS_PATIENCE_MS, STATUS_TIMEOUT_MS } from './answers.ts';

const SUBJECT = '$SRV.STATS.register';
/** The time for a second process of the same name to answer, after the last member has. */
const QUIET_MS = 60;

const LOST =
  'The connection to NATS was lost before any member answered, which says nothing about the members. Try again.';
const NOT_PERMITTED = `NATS does not permit this user to publish on ${SUBJECT}, so the members cannot be asked for their status. They may be up. Permit it on the NATS server, or use another user.`;

const WHOLE = z.int().nonnegative();

/**
 * The schema of the status in an answer. Another service that is called `register` answers something else. The defaults
 * let a member of an unsupported release through, so that it is refused by name and not overlooked.
 */
const STATUS: z.ZodType<ServiceStatus> = z.object({
  prefix: z.string(),
  clash: z.string().nullable(),
  cluster: z.string(),
  member: z.string(),
  members: z.array(z.string()).min(1),
  epoch: z.int().min(-1).default(0),
  state: z.enum(['joining', 'serving', 'draining', 'stopped', 'failed']),
  takesWrites: z.boolean().default(false),
  oneRoundTrip: z.boolean().optional(),
  floor: z.string().optional(),
  region: z.string().optional(),
  takesRegionWrites: z.boolean().optional(),
  natsVersion: z.string().optional(),
  natsDuplicates: z.boolean().optional(),
  incarnation: WHOLE,
  storeId: z.string(),
  registers: WHOLE,
  commits: WHOLE,
  pending: WHOLE,
  settings: z.record(z.string(), WHOLE).default({}),
  behindMs: WHOLE.nullable().default(null),
  savingMs: WHOLE.default(0),
  slowDiskMs: WHOLE.optional(),
  homeLag: z.object({ tookMs: WHOLE, othersMs: WHOLE }).optional(),
  notReady: z.array(z.string()).optional(),
  storeDamaged: z.boolean().optional(),
  streamMissing: z.boolean().optional(),
  learners: z.array(z.object({ member: z.string(), storeId: z.string() })).default([]),
  absent: z
    .array(z.object({ member: z.string(), storeId: z.string(), observes: z.boolean(), erasedEntries: WHOLE }))
    .optional(),
  retirement: z
    .object({
      entries: WHOLE,
      rules: WHOLE,
      erasedEntries: WHOLE,
      erasedRegisters: WHOLE,
      freedBytes: WHOLE,
      markLagMs: WHOLE.optional(),
    })
    .optional(),
  peers: z.array(
    z.object({
      member: z.string(),
      up: z.boolean(),
      incarnation: WHOLE.nullable(),
      silentMs: z.number().nonnegative().nullable(),
      oneWay: z.boolean().optional(),
      roundTripMs: z.number().nonnegative().optional(),
    }),
  ),
});
const ANSWER = z.object({ version: z.string(), endpoints: z.array(z.object({ data: z.unknown() })) });

/** The status of a member, and its version of stele. */
export interface MemberAnswer extends ServiceStatus {
  readonly version: string;
}

export interface GatherOptions {
  /** The prefix of the reply subjects, if not `_INBOX`. */
  readonly inboxPrefix?: string | undefined;
  /** Prefixes on which at least one member must answer too. */
  readonly prefixes?: readonly string[];
  /** Returns whether the answers suffice. They have every member of each cluster that answered. */
  readonly isEnough?: (answers: readonly MemberAnswer[]) => boolean;
}

/**
 * Asks all members for their status. Waits until each has answered, or `timeoutMs` have passed.
 * @returns the answers in the order of the members' names; both, if two processes have one name.
 * @throws RefusedError if NATS does not permit the request, and its own error if it does not permit the answers.
 * @throws UnavailableError if the connection was lost before anybody answered.
 */
export async function gatherStatus(
  connection: NatsConnection,
  timeoutMs: number,
  options: GatherOptions = {},
): Promise<MemberAnswer[]> {
  return (await gather(connection, timeoutMs, timeoutMs, options)) ?? [];
}

/**
 * Like `gatherStatus`, for a tool that draws conclusions. Without `timeoutMs`, it waits longer for members that may only
 * be slow.
 * @throws UnavailableError also if nothing answers, not even NATS to say that nobody listens.
 */
export async function askForStatus(
  connection: NatsConnection,
  options: GatherOptions,
  timeoutMs?: number,
): Promise<MemberAnswer[]> {
  const longestMs = timeoutMs ?? STATUS_PATIENCE_MS;
  const answers = await gather(connection, timeoutMs ?? STATUS_TIMEOUT_MS, longestMs, options);
  if (answers !== undefined) return answers;
  throw new UnavailableError(
    `No member answered within ${longestMs} ms, and NATS did not report that none listens. The members may be slow, frozen, cut off or down: see their logs, or run \`stele status\` with a longer --timeout.`,
  );
}

/** Waits in steps, until no further answer is likely. Returns undefined if there was no reply at all. */
async function gather(
  connection: NatsConnection,
  stepMs: number,
  longestMs: number,
  { inboxPrefix, prefixes = [], isEnough = () => true }: GatherOptions,
): Promise<MemberAnswer[] | undefined> {
  let hasReply = false;
  const answers: MemberAnswer[] = [];
  const reply = createInbox(inboxPrefix);
  const { ended, stop } = listenToEnd(connection, reply, ({ data }) => {
    hasReply = true;
    // The server itself answers without data if no member listens.
    if (data.length === 0) return stop();
    answers.push(...statusesIn(data));
    if (!hasEveryone(answers) || silentOf(prefixes, answers).length > 0 || !isEnough(answers)) return;
    stopTimer();
    stopTimer = after(QUIET_MS, stop, () => undefined);
  });
  let waitedMs = 0;
  const onStep = () => {
    waitedMs += stepMs;
    if (waitedMs >= longestMs || (hasReply && (answers.length === 0 || hasEveryone(answers, heardBy)))) stop();
  };
  let stopTimer = every(stepMs, onStep, () => undefined);
  let failure = send(connection, SUBJECT, undefined, { reply });
  if (failure !== undefined) stop();
  const stopFollowing = followStatus(connection, ({ type, data }) => {
    if (type !== 'disconnect' && type !== 'error') return;
    failure ??= data === 'PERMISSIONS_VIOLATION' ? new RefusedError(403, NOT_PERMITTED) : new UnavailableError(LOST);
    stop();
  });
  try {
    await ended;
  } finally {
    stopTimer();
    stopFollowing();
  }
  if (connection.isClosed()) failure ??= new UnavailableError(LOST);
  if (answers.length === 0 && failure !== undefined) throw failure;
  return hasReply ? answers.sort((a, b) => (a.member < b.member ? -1 : 1)) : undefined;
}

function heardBy({ peers }: ServiceStatus): readonly string[] {
  return peers.filter(({ up }) => up).map(({ member }) => member);
}

/**
 * Returns whether the members of each cluster that answered have done so, and the learners that they hear.
 * @param awaitedBy returns the members that count, given one answer. By default all.
 */
function hasEveryone(answers: readonly ServiceStatus[], awaitedBy = ({ members }: ServiceStatus) => members): boolean {
  const keyOf = ({ prefix, cluster }: ServiceStatus, member: string) => JSON.stringify([prefix, cluster, member]);
  const heard = new Set(answers.map((answer) => keyOf(answer, answer.member)));
  const stores = new Set(answers.map(({ storeId }) => storeId));
  return (
    answers.length > 0 &&
    answers.every((answer) => awaitedBy(answer).every((id) => heard.has(keyOf(answer, id)))) &&
    answers.every(({ learners = [] }) => learners.every(({ storeId }) => stores.has(storeId)))
  );
}

/** Returns the prefixes on which no member has answered. */
export function silentOf(prefixes: readonly string[], answers: readonly ServiceStatus[]): string[] {
  return prefixes.filter((prefix) => !answers.some((answer) => answer.prefix === prefix));
}

function statusesIn(data: Uint8Array): MemberAnswer[] {
  const answer = ANSWER.safeParse(jsonIn(data)).data;
  if (answer === undefined) return [];
  // All endpoints of a member have the same status.
  const [status] = answer.endpoints.flatMap((endpoint) => STATUS.safeParse(endpoint.data).data ?? []);
  return status === undefined ? [] : [{ version: answer.version, ...status }];
}
