import type { NatsConnection } from 'nats';
import { streamAddressOf } from '../../../common/contract/decisions-stream.ts';
import { jsonIn } from '../../../common/contract/json-bytes.ts';
import type { ServiceStatus } from '../../../common/contract/status.ts';
import { type StreamInfo, storageOf } from '../../../common/contract/stream-storage.ts';
import type { Subjects } from '../../../common/contract/subjects.ts';
import { ask } from '../../../common/nats-libraries/guarded-callbacks.ts';
import { NO_EPOCH } from '../../../protocol/epochs.ts';
import { askForStatus } from '../cluster/gather.ts';
import {
  type ErasureAnswer,
  type Needed,
  type StreamEvidence,
  type StreamProgress,
  streamProgressIn,
} from './erasure-verdict.ts';

const ANSWER_TIMEOUT_MS = 2_000;
/** A member waits 5 seconds for JetStream, if NATS denies it a request. */
const MEMBER_TIMEOUT_MS = 8_000;

/** Asks the members how far they have erased the stream. Returns undefined if there is none. */
export async function streamProgressOf(
  connection: NatsConnection,
  subjects: Subjects,
  statuses: readonly ServiceStatus[],
  needed: Needed,
): Promise<StreamProgress | undefined> {
  const answers = await askMembers(connection, subjects, statuses, MEMBER_TIMEOUT_MS);
  const all = [...answers.values()];
  const isSettled = all.some((answer) => answer?.erasure) || all.every((answer) => answer?.error);
  const isSeen = !isSettled && (await infoOf(connection, subjects)) !== undefined;
  return streamProgressIn({ answers, isSeen }, needed, subjects);
}

/** Makes the members look for a new stream at once, so that they remember it even if it goes out of reach right away. */
export async function announceStream(
  connection: NatsConnection,
  subjects: Subjects,
  inboxPrefix: string | undefined,
): Promise<void> {
  const { prefix } = subjects;
  const all = await askForStatus(connection, { inboxPrefix, prefixes: [prefix] }).catch(() => []);
  await askMembers(
    connection,
    subjects,
    all.filter((status) => status.prefix === prefix),
    ANSWER_TIMEOUT_MS,
  );
}

async function askMembers(
  connection: NatsConnection,
  subjects: Subjects,
  statuses: readonly ServiceStatus[],
  timeoutMs: number,
): Promise<StreamEvidence['answers']> {
  const askOne = async ({ member }: ServiceStatus) =>
    [
      member,
      await jsonAt<ErasureAnswer>(connection, subjects.streamCheckOf(member), '{"erasure":true}', timeoutMs),
    ] as const;
  return new Map(await Promise.all(statuses.filter(({ epoch }) => epoch !== NO_EPOCH).map(askOne)));
}

/** Returns whether this user can see a stream of decisions that cannot be erased. */
export async function isNotErasable(connection: NatsConnection, subjects: Subjects): Promise<boolean> {
  const info = await infoOf(connection, subjects);
  return info !== undefined && storageOf(info).deniesDelete;
}

/** Returns the stream of decisions, if this user can see one. */
async function infoOf(connection: NatsConnection, subjects: Subjects): Promise<StreamInfo | undefined> {
  const { api, name } = streamAddressOf(subjects, undefined);
  const info = await jsonAt<StreamInfo | { config?: undefined }>(connection, `${api}.STREAM.INFO.${name}`, '');
  return info?.config === undefined ? undefined : info;
}

/** Sends a request. Returns undefined if it is not answered, for whatever reason. */
function jsonAt<Answer>(
  connection: NatsConnection,
  subject: string,
  payload: string,
  timeout = ANSWER_TIMEOUT_MS,
): Promise<Answer | undefined> {
  return ask(connection, () => connection.request(subject, payload, { timeout }))
    .then(({ data }) => jsonIn(data) as Answer | undefined)
    .catch(() => undefined);
}
