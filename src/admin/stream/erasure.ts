import type { NatsConnection } from 'nats';
import { type StreamErasure, streamAddressOf } from '../../contract/decisions-stream.ts';
import type { ServiceStatus } from '../../contract/status.ts';
import { type StreamInfo, storageOf } from '../../contract/stream-storage.ts';
import type { Subjects } from '../../contract/subjects.ts';
import { ask } from '../../nats-libraries/guarded-callbacks.ts';
import type { Retirement } from '../../protocol/retirement.ts';
import { votersAmong } from '../cluster/answers.ts';
import { type Remain, remainsOf } from './remains.ts';

const ANSWER_TIMEOUT_MS = 2_000;
/** A member waits 5 seconds for JetStream, if NATS denies it a request. */
const MEMBER_TIMEOUT_MS = 8_000;

/** The consequence of a stream that an earlier release has created. */
export const NOT_ERASABLE =
  'The stream of decisions keeps retired values, because it was created with deny_delete, which JetStream cannot undo, and it denies a purge or its server could make readers miss decisions in one. Delete it and run `stele stream create`: the members fill it with the other decisions. See docs/STREAM.md.';

/** How far the stream of decisions is erased. */
export interface StreamProgress {
  /**
   * `removed` if it delivers none of the values, but some may be left elsewhere. `unknown` if no member could ask
   * JetStream, or this user could ask no member.
   */
  readonly state: 'erased' | 'removed' | 'erasing' | 'not erasable' | 'unknown';
  readonly erasedEntries: number;
  readonly problem?: string | undefined;
  /** Where values may be left. Only for the state `removed`. */
  readonly remains?: readonly Remain[];
}

/**
 * Asks the members how far they have erased the stream. Returns undefined if there is none.
 * @param needed the rules to report on, and the number of entries of the log of retirement that they stand for.
 */
export async function streamProgressOf(
  connection: NatsConnection,
  subjects: Subjects,
  statuses: readonly ServiceStatus[],
  needed: { readonly rules: readonly Retirement[]; readonly entries: number },
): Promise<StreamProgress | undefined> {
  type Answer = { readonly erasure?: StreamErasure; readonly error?: string; readonly denial?: string };
  const asked = votersAmong(statuses).serving.map(({ member }) =>
    jsonAt<Answer>(connection, subjects.streamCheckOf(member), '{"erasure":true}', MEMBER_TIMEOUT_MS),
  );
  const answers = (await Promise.all(asked)).flatMap((answer) => answer ?? []);
  const found = answers.flatMap(({ erasure }) => erasure ?? []);
  if (found.length === 0) {
    if (answers.some(({ error, denial }) => (error ?? denial) === undefined)) return undefined;
    // Roles without a stream leave JetStream out, so a denial alone says nothing.
    const [problem] = answers.flatMap(({ denial }) => denial ?? []);
    if (problem !== undefined)
      return (await infoOf(connection, subjects)) && { state: 'unknown', erasedEntries: 0, problem };
    const unasked = `No member said whether there is a stream of decisions. This user needs the permission to publish on ${subjects.streamCheckOf('*')}.`;
    return { state: 'unknown', erasedEntries: 0, problem: answers[0]?.error ?? unasked };
  }
  const furthest = found.reduce((a, b) => (b.erasedEntries > a.erasedEntries ? b : a));
  const { erasedEntries } = furthest;
  // Members of releases before 0.3.0 cannot erase a newer stream, and do not know where values are left.
  const informed = found.find(({ storage }) => storage !== undefined) ?? furthest;
  if (informed.deniesPurge) return { state: 'not erasable', erasedEntries, problem: NOT_ERASABLE };
  if (erasedEntries < needed.entries)
    return { state: 'erasing', erasedEntries, problem: found.find(({ problem }) => problem !== undefined)?.problem };
  const remains = remainsOf(furthest, needed.rules, subjects);
  return remains.length === 0 ? { state: 'erased', erasedEntries } : { state: 'removed', erasedEntries, remains };
}

/** Returns whether this user can see a stream of decisions that cannot be erased. */
export async function isNotErasable(connection: NatsConnection, subjects: Subjects): Promise<boolean> {
  const info = await infoOf(connection, subjects);
  return info !== undefined && storageOf(info).removal === 'none';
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
    .then((answer) => answer.json<Answer>())
    .catch(() => undefined);
}
