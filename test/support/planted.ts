import type { Ballot } from '../../src/protocol/ballot.ts';
import { UNTOUCHED } from '../../src/protocol/register.ts';
import { openStore } from '../../src/store/open.ts';
import { type Cluster, exitOf } from './cluster.ts';

/** A state that is saved in the stores of some members, whatever the others hold. */
export interface Planted {
  readonly name: string;
  readonly at: readonly string[];
  readonly value: string;
  readonly opId?: string;
  readonly ballot?: Ballot;
  /** True unless given. */
  readonly decided?: boolean;
}

/**
 * Stops all members and saves states in their stores, in the given order. Each store is told that it has followed the
 * others, so that catching up leaves the states alone. The caller starts the members again.
 */
export async function plant(cluster: Cluster, states: readonly Planted[]): Promise<void> {
  for (const id of cluster.members) cluster.process(id).signal('SIGTERM');
  for (const id of cluster.members) await exitOf(cluster.process(id));
  const stores = await Promise.all(cluster.members.map((id) => openStore({ dataDir: cluster.dataDir(id) })));
  for (const store of stores) {
    const own = states.filter(({ at }) => at.includes(store.identity.member));
    const held = await store.load(own.map(({ name }) => name));
    await store.save(
      own.map((one) => ({ name: one.name, before: held.get(one.name) ?? UNTOUCHED, after: stateOf(one) })),
    );
  }
  for (const store of stores) {
    for (const { identity, commits } of stores.filter((peer) => peer !== store)) {
      store.noteFollowed(identity.member, { storeId: identity.storeId, commit: commits });
    }
  }
  await Promise.all(stores.map((store) => store.close()));
}

function stateOf({ value, opId = 'op', ballot = { round: 1, member: 'n1', incarnation: 1 }, decided = true }: Planted) {
  return { promised: ballot, accepted: { ballot, proposal: { opId, value: Buffer.from(value) } }, decided };
}
