import type { NatsConnection } from 'nats';
import { BadInputError, RefusedError, UnavailableError } from '../../../common/contract/errors.ts';
import { natsFaultOf } from '../../../common/nats-libraries/nats-errors.ts';
import { listenForMembers } from '../../../node/nats/discovery.ts';
import type { MemberId } from '../../../protocol/ballot.ts';
import type { Replica } from '../../../protocol/epochs.ts';
import { initLearner } from '../../../store/init.ts';
import { answersOf } from '../cluster/answers.ts';
import { lookAt, type Where } from '../cluster/present.ts';

const NONE_SERVES =
  'No member serves yet, so the stores of the cluster are not known. Nothing was created. Try again once "stele status" shows a quorum.';

interface FoundCluster {
  readonly cluster: string;
  /** The number of its members. */
  readonly size: number;
  /** The members that have answered. */
  readonly replicas: readonly Replica[];
}

/**
 * Creates the store of a learner, which has to know the members.
 * @throws UnavailableError if no member of another id answers, or only new stores that do not serve.
 * @throws BadInputError if the cluster has no member of another id.
 * @throws RefusedError if NATS permits this user neither to ask the members nor to listen to them.
 * @throws as `initLearner`.
 */
export async function makeLearner(
  connection: NatsConnection,
  where: Where,
  store: { readonly member: MemberId; readonly dataDir: string },
): Promise<{ cluster: string; storeId: string }> {
  const { cluster, size, replicas } = await findMembers(connection, where);
  // A store has no peer of its own id. Without another one, it would take the members for another cluster.
  if (replicas.every(({ member }) => member === store.member)) throw noOtherMember(store.member, size);
  const { storeId } = await initLearner({ ...store, cluster, replicas });
  return { cluster, storeId };
}

function noOtherMember(member: MemberId, size: number): Error {
  if (size === 1) {
    return new BadInputError(
      `${member} is the only member, and a learner copies from members with other ids. Nothing was created. To move it, add a member with another id, and then remove ${member}.`,
    );
  }
  return new UnavailableError(
    `No member but ${member} answers, and a learner copies from members with other ids. Nothing was created. Try again once "stele status" shows a quorum.`,
  );
}

async function findMembers(connection: NatsConnection, where: Where): Promise<FoundCluster> {
  try {
    const { cluster, members } = await lookAt(connection, where);
    // An empty store that does not serve may be a new one under a member's id, which the members are about to refuse.
    const replicas = members.flatMap(({ member, storeId, state, registers }) =>
      storeId === null || (state !== 'serving' && registers === 0) ? [] : [{ member, storeId }],
    );
    if (replicas.length === 0) throw new UnavailableError(NONE_SERVES);
    return { cluster, size: members.length, replicas };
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
  const voters = heard.filter(({ epoch }) => epoch === latest);
  const replicas = voters.map(({ member, storeId }) => ({ member, storeId }));
  return { cluster: heard[0]?.cluster ?? '', size: voters[0]?.members.length ?? 0, replicas };
}

function isDenied(error: unknown): boolean {
  return (RefusedError.is(error) && error.status === 403) || natsFaultOf(error) === 'permissions';
}
