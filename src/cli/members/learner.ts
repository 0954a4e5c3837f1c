import type { NatsConnection } from 'nats';
import { RefusedError, UnavailableError } from '../../contract/errors.ts';
import { listenForMembers } from '../../nats/discovery.ts';
import { natsFaultOf } from '../../nats-libraries/nats-errors.ts';
import type { MemberId } from '../../protocol/ballot.ts';
import type { Replica } from '../../protocol/epochs.ts';
import { initLearner } from '../../store/init.ts';
import { answersOf } from '../status/report.ts';
import { lookAt, type Where } from './present.ts';

const NONE_SERVES =
  'No member serves yet, so the stores of the cluster are not known. Nothing was created. Try again once "stele status" shows a quorum.';

interface FoundCluster {
  readonly cluster: string;
  readonly replicas: readonly Replica[];
}

/**
 * Creates the store of a learner, which has to know the members.
 * @throws UnavailableError if no member answers, or only new stores that do not serve.
 * @throws RefusedError if NATS permits this user neither to ask the members nor to listen to them.
 * @throws as `initLearner`.
 */
export async function makeLearner(
  connection: NatsConnection,
  where: Where,
  store: { readonly member: MemberId; readonly dataDir: string },
): Promise<{ cluster: string; storeId: string }> {
  const { cluster, replicas } = await findMembers(connection, where);
  const { storeId } = await initLearner({ ...store, cluster, replicas });
  return { cluster, storeId };
}

async function findMembers(connection: NatsConnection, where: Where): Promise<FoundCluster> {
  try {
    const { cluster, members } = await lookAt(connection, where);
    // An empty store that does not serve may be a new one under a member's id, which the members are about to refuse.
    const replicas = members.flatMap(({ member, storeId, state, registers }) =>
      storeId === null || (state !== 'serving' && registers === 0) ? [] : [{ member, storeId }],
    );
    if (replicas.length === 0) throw new UnavailableError(NONE_SERVES);
    return { cluster, replicas };
  } catch (error) {
    if (!isDenied(error)) throw error;
    // An operator may ask the members. The user of a member or an observer may only listen to them.
    return await hearMembers(connection, where).catch((failure: unknown) => {
      throw isDenied(failure) ? error : failure;
    });
  }
}

async function hearMembers(connection: NatsConnection, { prefix }: Where): Promise<FoundCluster> {
  const heard = answersOf(await listenForMembers(connection, prefix), prefix);
  const latest = Math.max(...heard.map(({ epoch }) => epoch));
  const replicas = heard.filter(({ epoch }) => epoch === latest).map(({ member, storeId }) => ({ member, storeId }));
  return { cluster: heard[0]?.cluster ?? '', replicas };
}

function isDenied(error: unknown): boolean {
  return (RefusedError.is(error) && error.status === 403) || natsFaultOf(error) === 'permissions';
}
