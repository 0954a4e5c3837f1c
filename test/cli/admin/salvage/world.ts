import { join } from 'node:path';
import { expect } from 'vitest';
import { type Salvaged, salvageMembers } from '../../../../src/cli/admin/recovery/salvage.ts';
import { initStore } from '../../../../src/store/init.ts';
import { openStore } from '../../../../src/store/open.ts';
import type { SqliteStore } from '../../../../src/store/sqlite-store.ts';
import { accepted, change, freshDirectory, withStore } from '../../../store/world.ts';
import { snapshotOf } from '../../../support/snapshot.ts';

export const NAMES = Array.from({ length: 40 }, (_, at) => `a.${at}x`);
export const JOURNAL = 'stele.sqlite';
export const LOG = 'stele.sqlite-wal';

/** Saves each register in a commit of its own. About ten fit on a page. */
export async function saveEach(store: SqliteStore, names: readonly string[]): Promise<void> {
  for (const name of names) await store.save([change(name, accepted(`<${name}>`.padEnd(350)))]);
  store.markDecided(names);
}

/** Makes the store of a cluster of one, which is a majority by itself. Returns its directory, or what `use` returns. */
export async function onlyStore(
  use: (store: SqliteStore, dataDir: string) => Promise<unknown> = (store) => saveEach(store, NAMES),
) {
  const dataDir = await freshDirectory();
  await initStore({ dataDir, member: 'n1', members: ['n1'] });
  const other = await withStore(dataDir, (store) => store.enrol().then(() => use(store, dataDir)));
  return typeof other === 'string' ? other : dataDir;
}

/** Opens the enrolled stores of a new cluster, whose home is n1. `enter` moves all of them to an epoch. */
export async function openCluster(members: readonly string[] = ['n1', 'n2', 'n3']) {
  const directory = await freshDirectory();
  const from = members.map((member) => join(directory, member));
  for (const member of members) await initStore({ dataDir: join(directory, member), member, members });
  const stores = await Promise.all(from.map((dataDir) => openStore({ dataDir })));
  for (const store of stores) await store.enrol();
  const replicas = stores.map(({ identity: { member, storeId } }) => ({ member, storeId }));
  const enter = (number: number) => Promise.all(stores.map((store) => store.enter({ number, replicas })));
  return { from, stores, replicas, enter, close: () => Promise.all(stores.map((store) => store.close())) };
}

export async function optionsFor(from: readonly string[]) {
  return { from, to: [join(await freshDirectory(), 'a1')], cluster: 'new', onProgress: () => undefined };
}

/** Salvages some directories, and checks that they are unchanged. */
export async function salvage(...from: string[]): Promise<Salvaged> {
  const before = await Promise.all(from.map(snapshotOf));
  const made = await salvageMembers(await optionsFor(from));
  expect(await Promise.all(from.map(snapshotOf))).toEqual(before);
  return made;
}

/** Returns the operation whose proposal a new cluster has for a register. */
export async function opIdIn({ members }: Salvaged, name: string): Promise<string | undefined> {
  const states = await withStore(members[0]?.data ?? '', (store) => store.load([name]));
  return states.get(name)?.accepted?.proposal.opId;
}
