import { isDeepStrictEqual } from 'node:util';
import type { StreamConfig, StreamInfo } from 'nats';
import { decisionsStreamSettings } from '../../common/contract/decisions-stream.ts';
import { BadInputError, NatsUnfitError, RefusedError } from '../../common/contract/errors.ts';
import { JETSTREAM_CODES } from '../../common/contract/jetstream-codes.ts';
import { isOlderServer } from '../../common/contract/server-version.ts';
import { CREATE_AGAIN } from '../admin/stream/advice.ts';
import { apiErrorOf, type CommandResult, findStream, requireStream, type StreamContext } from './context.ts';

/** The number of replicas that survives the loss of any one NATS server. */
const REPLICAS_IN_A_CLUSTER = 3;
/** The oldest tested nats-server that keeps every message of a full stream. 2.9.10 drops some despite `discard: new`. */
const SIZED_SERVER_MIN = '2.10.27';

/**
 * Creates the stream of decisions, unless it exists with the right settings.
 * The number of replicas is by default the present one, or 3 in a cluster of NATS servers, or 1 on a single one.
 * @throws BadInputError if it exists with other settings.
 * @throws NatsUnfitError if it has a size, and the NATS server would discard decisions to stay below it.
 * @throws RefusedError if JetStream refused it.
 */
export async function create(context: StreamContext): Promise<CommandResult> {
  const { manager, subjects, stream, replicas, maxBytes } = context;
  const version = context.connection.info?.version ?? SIZED_SERVER_MIN;
  const mayDiscard = isOlderServer(version, SIZED_SERVER_MIN);
  if (maxBytes !== undefined && mayDiscard) {
    throw new NatsUnfitError(
      `nats-server ${version} may discard decisions from a full stream, so --max-bytes needs ${SIZED_SERVER_MIN} or later. Nothing was changed.`,
    );
  }
  const settings = decisionsStreamSettings(subjects, replicas ?? REPLICAS_IN_A_CLUSTER);
  const wanted = { ...settings, max_bytes: maxBytes ?? settings.max_bytes };
  const existing = await findStream(manager, stream);
  if (existing === undefined) {
    const info = await addStream(context, wanted as unknown as StreamConfig).catch(refuse);
    const { announceStream } = await import('../admin/stream/erasure.ts');
    await announceStream(context.connection, subjects, context.inboxPrefix);
    return {
      data: { isNew: true, ...summaryOf(info) },
      lines: [`created the stream ${stream}; the members fill it with all decisions`],
    };
  }
  const config = existing.config as unknown as Readonly<Record<string, unknown>>;
  const differences = Object.entries(wanted)
    .filter(([key, value]) => !isDeepStrictEqual(config[key] ?? emptyLike(value), value))
    // An existing stream may have these set otherwise. That matters only once names are retired, and `stele retired` says so.
    .filter(([key]) => key !== 'deny_purge' && key !== 'deny_delete')
    .filter(([key]) => key !== 'num_replicas' || replicas !== undefined)
    .filter(([key]) => key !== 'max_bytes' || maxBytes !== undefined || mayDiscard)
    .map(([key, value]) => `${key} is ${JSON.stringify(config[key])}, not ${JSON.stringify(value)}`);
  if (differences.length === 0) {
    return { data: { isNew: false, ...summaryOf(existing) }, lines: [`the stream ${stream} already exists`] };
  }
  throw new BadInputError(
    `The stream ${stream} exists with other settings: ${differences.join('; ')}. Nothing was changed. Change them with the NATS tools, or replace the stream. ${CREATE_AGAIN}`,
  );
}

/**
 * Adds the stream. JetStream itself is asked whether it is clustered: the server of this connection may be a leaf node,
 * and those report a cluster even when they run alone.
 */
async function addStream({ manager, replicas }: StreamContext, config: StreamConfig): Promise<StreamInfo> {
  try {
    return await manager.streams.add(config);
  } catch (error) {
    if (replicas !== undefined || apiErrorOf(error)?.err_code !== JETSTREAM_CODES.notClustered) throw error;
    return await manager.streams.add({ ...config, num_replicas: 1 });
  }
}

/** Returns the value that stands for a setting that JetStream leaves out. */
function emptyLike(value: unknown): unknown {
  return typeof value === 'boolean' ? false : typeof value === 'number' ? 0 : undefined;
}

function refuse(error: unknown): never {
  const reason = apiErrorOf(error)?.description;
  if (reason === undefined) throw error;
  throw new RefusedError(
    503,
    `JetStream did not create the stream: ${reason}. Nothing was changed. ${adviceOn(apiErrorOf(error)?.err_code, reason)}`,
    error,
  );
}

function adviceOn(code: number | undefined, reason: string): string {
  if (code === JETSTREAM_CODES.maxBytesRequired) return 'Give the stream a size with --max-bytes.';
  // A cluster has one code for all reasons why it cannot place a stream.
  if (code === JETSTREAM_CODES.maxBytesTooLarge || reason.includes('insufficient storage')) {
    return 'Use a smaller --max-bytes, or raise the storage limits of the account and the NATS servers.';
  }
  return 'If there are too few servers for the replicas, use fewer with --replicas; if another stream has these subjects, remove that one first.';
}

export async function info(context: StreamContext): Promise<CommandResult> {
  const data = summaryOf(await requireStream(context));
  const { stream, messages, bytes, maxBytes, replicas, subject, lastAt } = data;
  const size = maxBytes === undefined ? `${bytes} bytes` : `${bytes} of at most ${maxBytes} bytes`;
  const lines = [
    `stream ${stream}, subjects ${subject}, replicas: ${replicas}`,
    `${messages} decisions, ${size}${messages === 0 ? '' : `; the last one was stored at ${lastAt}`}`,
  ];
  return { data, lines };
}

function summaryOf({ config, state }: StreamInfo) {
  const { name: stream, subjects, num_replicas: replicas } = config;
  const { messages, bytes, last_ts: lastAt } = state;
  const maxBytes = config.max_bytes > 0 ? config.max_bytes : undefined;
  return { stream, subject: subjects.join(), replicas, messages, bytes, maxBytes, lastAt };
}
