import type { NatsConnection } from 'nats';
import { UnavailableError } from '../../common/contract/errors.ts';
import { subjectsOf } from '../../common/contract/subjects.ts';
import { ask } from '../../common/nats-libraries/guarded-callbacks.ts';
import { natsFaultOf } from '../../common/nats-libraries/nats-errors.ts';
import { STATUS_PATIENCE_MS } from '../admin/cluster/answers.ts';
import type { ClusterReport } from './report.ts';

/**
 * Confirms a report without a quorum. A member that has not answered may only be slow, so NATS must say that it does not
 * listen.
 * @throws UnavailableError if the cluster may have a quorum after all.
 */
export async function confirmOutage(
  connection: NatsConnection,
  { prefix, clash, members }: ClusterReport,
  timeout = STATUS_PATIENCE_MS,
): Promise<void> {
  if (clash !== null) throw new UnavailableError(`It is not known whether there is a quorum: ${clash}.`);
  const isConnected = (member: string) =>
    ask(connection, () => connection.request(subjectsOf(prefix).statusOf(member), undefined, { timeout })).then(
      () => true,
      (error: unknown) => {
        const fault = natsFaultOf(error);
        if (fault !== 'no-responders' && fault !== 'timeout') throw error;
        return fault === 'timeout';
      },
    );
  const silent = members.filter(({ state }) => state === 'down').map(({ member }) => member);
  const connected = await Promise.all(silent.map(isConnected));
  const doubtful = silent.filter((_, index) => connected[index]);
  if (doubtful.length === 0) return;
  throw new UnavailableError(
    `It is not known whether there is a quorum: NATS still has a connection of ${doubtful.join(', ')}, but no status came in time. Stop a member that is frozen, or wait until NATS has dropped it.`,
  );
}
