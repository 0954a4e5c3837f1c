import type { NatsConnection } from 'nats';
import { type StreamErasure, streamAddressOf } from '../../contract/decisions-stream.ts';
import type { ServiceStatus } from '../../contract/status.ts';
import type { Subjects } from '../../contract/subjects.ts';
import { ask } from '../../nats-libraries/guarded-callbacks.ts';
import { votersAmong } from '../status/report.ts';

const ANSWER_TIMEOUT_MS = 2_000;

/** The consequence of a stream that an earlier release has created. */
export const DENIES_PURGE =
  'The stream of decisions keeps retired values, because it was created with deny_purge, which JetStream cannot undo. Delete it and run `stele stream create`: the members fill it with the other decisions. See docs/DECISIONS.md.';

/** How far the stream of decisions is erased. */
export interface StreamProgress {
  /** `unknown` if no member could ask JetStream, or this user could ask no member. */
  readonly state: 'erased' | 'erasing' | 'not erasable' | 'unknown';
  readonly erasedEntries: number;
  readonly problem?: string | undefined;
}

/**
 * Asks the members how far they have erased the stream. Returns undefined if there is none.
 * @param needed the number of entries of the log of retirement that count as complete.
 */
export async function streamProgressOf(
  connection: NatsConnection,
  subjects: Subjects,
  statuses: readonly ServiceStatus[],
  needed: number,
): Promise<StreamProgress | undefined> {
  type Answer = { readonly erasure?: StreamErasure; readonly error?: string };
  const asked = votersAmong(statuses).serving.map(({ member }) =>
    jsonAt<Answer>(connection, subjects.streamCheckOf(member), '{"erasure":true}'),
  );
  const answers = (await Promise.all(asked)).flatMap((answer) => answer ?? []);
  const found = answers.flatMap(({ erasure }) => erasure ?? []);
  if (found.length === 0) {
    if (answers.some(({ error }) => error === undefined)) return undefined;
    const unasked = `No member said whether there is a stream of decisions. This user needs the permission to publish on ${subjects.streamCheckOf('*')}.`;
    return { state: 'unknown', erasedEntries: 0, problem: answers[0]?.error ?? unasked };
  }
  const erasedEntries = Math.max(...found.map((one) => one.erasedEntries));
  if (found.some(({ deniesPurge }) => deniesPurge))
    return { state: 'not erasable', erasedEntries, problem: DENIES_PURGE };
  if (erasedEntries >= needed) return { state: 'erased', erasedEntries };
  return { state: 'erasing', erasedEntries, problem: found.find(({ problem }) => problem !== undefined)?.problem };
}

/** Returns whether this user can see a stream of decisions that cannot be purged. */
export async function deniesPurge(connection: NatsConnection, subjects: Subjects): Promise<boolean> {
  const { api, name } = streamAddressOf(subjects, undefined);
  const info = await jsonAt<{ config?: { deny_purge?: boolean } }>(connection, `${api}.STREAM.INFO.${name}`, '');
  return info?.config?.deny_purge === true;
}

/** Sends a request. Returns undefined if it is not answered, for whatever reason. */
function jsonAt<Answer>(connection: NatsConnection, subject: string, payload: string): Promise<Answer | undefined> {
  return ask(connection, () => connection.request(subject, payload, { timeout: ANSWER_TIMEOUT_MS }))
    .then((answer) => answer.json<Answer>())
    .catch(() => undefined);
}
