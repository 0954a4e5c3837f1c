import type { JetStreamManager, NatsConnection, NatsError, StreamInfo } from 'nats';
import type { Registers } from '../../client/index.ts';
import { decisionsStreamOf } from '../../common/contract/decisions-stream.ts';
import { BadInputError, NatsUnfitError, UnavailableError } from '../../common/contract/errors.ts';
import { JETSTREAM_CODES } from '../../common/contract/jetstream-codes.ts';
import { type Subjects, subjectsOf } from '../../common/contract/subjects.ts';
import { natsFaultOf } from '../../common/nats-libraries/nats-errors.ts';
import type { ServiceFlags } from '../options.ts';
import type { LossFlags } from '../possible-loss.ts';

export const WITHOUT_MAJORITY =
  'JetStream needs a majority of its NATS servers, so start those that are down. If they are lost, do not start empty ones, which can erase the stream: see docs/RUNBOOK.md#most-members-are-lost.';

export interface StreamFlags extends ServiceFlags, LossFlags {
  readonly replicas?: number;
  readonly maxBytes?: number;
}

export interface StreamContext extends StreamFlags {
  readonly stream: string;
  readonly registers: Registers;
  readonly connection: NatsConnection;
  readonly manager: JetStreamManager;
  readonly subjects: Subjects;
}

/** The result of a command: its exit code, the object that `--json` prints, and the lines for people. */
export interface CommandResult {
  readonly code?: number;
  readonly data: object;
  readonly lines: readonly string[];
}

export type StreamAction = (context: StreamContext) => Promise<CommandResult>;

/**
 * Gathers what the subcommands of `stele stream` work with.
 * @throws NatsUnfitError if JetStream does not answer.
 */
export async function contextOf(
  flags: StreamFlags,
  registers: Registers,
  connection: NatsConnection,
): Promise<StreamContext> {
  const subjects = subjectsOf(flags.prefix);
  const manager = await manageStreams(connection, flags.jetstreamDomain);
  return { ...flags, registers, connection, manager, subjects, stream: decisionsStreamOf(subjects) };
}

async function manageStreams(connection: NatsConnection, domain: string | undefined): Promise<JetStreamManager> {
  try {
    return await connection.jetstreamManager(domain === undefined ? {} : { domain });
  } catch (error) {
    if (['permissions', 'closed'].includes(natsFaultOf(error))) throw error;
    const advice =
      domain === undefined
        ? 'If this server is a leaf node, give the domain of the hub with --jetstream-domain. Only if no server has JetStream, enable it in their configuration (`jetstream { store_dir: … }`), and for this account.'
        : `Check that a connected NATS server has \`jetstream { domain: ${domain} }\`, and JetStream for this account.`;
    throw new NatsUnfitError(
      `JetStream does not answer, and the stream of decisions needs it. Nothing was changed. ${WITHOUT_MAJORITY} ${advice}`,
      error,
    );
  }
}

/**
 * Refuses a prefix of groups. The mappings publish their decisions under another prefix than the members know, so no
 * member could keep a stream complete.
 * @throws BadInputError
 */
export async function requireNoGroups(connection: NatsConnection, flags: ServiceFlags): Promise<void> {
  const { groupsBehind, isGroup } = await import('../status/groups.ts');
  const { prefix } = flags;
  if ((await groupsBehind(connection, flags)).length === 0 && !(await isGroup(connection, prefix))) return;
  throw new BadInputError(
    `The prefix ${prefix} belongs to groups, which cannot keep a stream of decisions complete. Nothing was changed. Use \`stele watch\` for new decisions, and \`stele export\` with the --prefix of each group for all earlier ones. See docs/SCALE.md.`,
  );
}

/** Returns the stream of decisions. Undefined if there is none. */
export async function findStream(manager: JetStreamManager, name: string): Promise<StreamInfo | undefined> {
  try {
    return await manager.streams.info(name);
  } catch (error) {
    if (apiErrorOf(error)?.err_code === JETSTREAM_CODES.streamNotFound) return undefined;
    throw error;
  }
}

/**
 * Returns the stream of decisions.
 * @throws UnavailableError if there is none.
 */
export async function requireStream({ manager, stream }: StreamContext): Promise<StreamInfo> {
  const found = await findStream(manager, stream);
  if (found !== undefined) return found;
  throw new UnavailableError(
    `There is no stream ${stream}. If another JetStream domain has it, use --jetstream-domain. Otherwise run \`stele stream create\`, and the members fill the stream.`,
  );
}

export function apiErrorOf(error: unknown): NatsError['api_error'] {
  return error instanceof Error ? (error as NatsError).api_error : undefined;
}
