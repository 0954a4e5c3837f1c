import { setTimeout as sleep } from 'node:timers/promises';
import type { NatsConnection } from 'nats';
import { RefusedError, UnavailableError } from '../../../common/contract/errors.ts';
import { jsonIn } from '../../../common/contract/json-bytes.ts';
import type { RetireResult } from '../../../common/contract/retirement.ts';
import type { Subjects } from '../../../common/contract/subjects.ts';
import { ask } from '../../../common/nats-libraries/guarded-callbacks.ts';
import type { RuleOfKind } from '../../../protocol/retirement.ts';
import { markOf } from './rule-lines.ts';

const TRANSIENT_STATUSES: readonly number[] = [429, 503];
const TRY_TIMEOUT_MS = 5_000;
const PAUSE_MS = 200;

export interface Cluster {
  readonly connection: NatsConnection;
  readonly subjects: Subjects;
  readonly timeoutMs: number;
}

/**
 * Asks the members whether a time mark would be strict. An existing mark keeps its form, whatever a request asks for.
 * @param meaning the consequence of a refusal, as a sentence.
 * @throws RefusedError if they would refuse the mark.
 * @throws UnavailableError if they do not say.
 */
export async function wouldBeStrict(cluster: Cluster, rule: RuleOfKind<'time'>, meaning: string): Promise<boolean> {
  const strict = rule.isStrict === true;
  const result = await dryRun(cluster, rule.name, { ...markOf(rule), strict });
  // There is no mark if the name is retired as a whole.
  if (result?.outcome === 'dry-run') return result.mark?.isStrict ?? strict;
  if (result?.outcome !== 'refused')
    throw new UnavailableError(
      `No majority of the members said whether ${rule.name} has a mark. ${meaning} Try again.`,
    );
  throw new RefusedError(result.code, `${result.error} ${meaning}`);
}

/** Returns the first lasting answer. Undefined if there is none in time. */
async function dryRun(
  { connection, subjects, timeoutMs }: Cluster,
  name: string,
  body: object,
): Promise<RetireResult | undefined> {
  const options = { timeout: Math.min(timeoutMs, TRY_TIMEOUT_MS) };
  const request = () => connection.request(subjects.retireOf(name), JSON.stringify({ ...body, dryRun: true }), options);
  for (const endMs = performance.now() + timeoutMs; performance.now() < endMs; await sleep(PAUSE_MS)) {
    const reply = await ask(connection, request).catch(() => undefined);
    const result = reply && (jsonIn(reply.data) as RetireResult | undefined);
    if (result && !(result.outcome === 'refused' && TRANSIENT_STATUSES.includes(result.code))) return result;
  }
  return undefined;
}
