import type { NatsConnection } from 'nats';
import { RefusedError } from '../../contract/errors.ts';
import { natsFaultOf } from '../../contract/nats-errors.ts';
import { listenForMembers } from '../../nats/heartbeats.ts';
import type { MemberId } from '../../protocol/ballot.ts';
import type { Replica } from '../../protocol/epochs.ts';
import { initLearner } from '../../store/init.ts';
import { answersOf } from '../status/report.ts';
import { lookAt, type Where } from './present.ts';

interface FoundCluster {
  readonly cluster: string;
  readonly replicas: readonly Replica[];
}

/**
 * Creates the store of a learner, which has to know the members.
 * @throws UnavailableError if no member answers.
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
    const replicas = members.flatMap(({ member, storeId }) => (storeId === null ? [] : [{ member, storeId }]));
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
