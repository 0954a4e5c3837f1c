import type { NatsConnection } from 'nats';
import { PrefixTakenError } from '../contract/errors.ts';
import { problemWithMigration } from '../members/migration.ts';
import { lookAround } from '../nats/earlier-releases/look-around.ts';
import type { Store } from '../ports.ts';
import type { KnownCluster } from '../protocol/membership.ts';

// The checks of a start that exist only because members of earlier releases may still run.

/**
 * Keeps a store from being migrated, which cannot be undone, while its cluster still runs an earlier release.
 * @throws StoreVersionError, PrefixTakenError
 */
export async function requireSafeMigration(nats: NatsConnection, own: KnownCluster, prefix: string): Promise<void> {
  const { members, isGreeted } = await lookAround(nats, own.own.member, prefix);
  const refusal = problemWithMigration(own, members, isGreeted);
  if (refusal !== undefined) throw refusal;
}

/**
 * Keeps a new store from founding a cluster beside one of an earlier release, where NATS does not permit asking who
 * serves. A member that may ask finds that cluster as it joins.
 * @throws PrefixTakenError
 */
export async function requireNoUnknownMember(nats: NatsConnection, { identity }: Store, prefix: string): Promise<void> {
  const { isGreeted, isAnswered } = await lookAround(nats, identity.member, prefix, true);
  if (isAnswered || !isGreeted) return;
  throw new PrefixTakenError(
    `The prefix is taken: a member of an earlier release runs on it, and the store of ${identity.member} is new. Nothing was written. To upgrade that cluster, stop its members, and start this release on their directories. For a second cluster, use another --prefix.`,
  );
}
