import { stat } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import type { Store } from '../../src/ports.ts';
import { UNTOUCHED } from '../../src/protocol/register.ts';
import { logOf, namesFileOf, storeFileOf } from '../../src/store/files.ts';
import { openStore } from '../../src/store/open.ts';
import type { Cluster } from '../../test/support/cluster.ts';

/** The number of registers of a tenant, and so of a list. */
export const MATCHES = 1_000;
export const VALUE = 'x'.repeat(62);
const SAVED_AT_ONCE = 8_192;

/** Returns the name of a register. Those of one tenant are spread over the whole journal, and none are in order. */
export function nameOf(at: number, registers: number): string {
  return `t${at % Math.ceil(registers / MATCHES)}.${(Math.imul(at, 2_654_435_761) >>> 0).toString(36)}`;
}

/** Fills the stores of a stopped cluster as if its members had decided the registers, and had followed each other. */
export async function fillStores(cluster: Cluster, registers: number): Promise<void> {
  const stores = await Promise.all(cluster.members.map((id) => openStore({ dataDir: cluster.dataDir(id) })));
  const ballot = { round: 0, member: 'n1', incarnation: 1 };
  const proposal = { opId: 'bench', value: Buffer.from(JSON.stringify(VALUE)) };
  const after = { promised: ballot, accepted: { ballot, proposal }, decided: false };
  for (let from = 0; from < registers; from += SAVED_AT_ONCE) {
    const count = Math.min(SAVED_AT_ONCE, registers - from);
    const names = Array.from({ length: count }, (_, at) => nameOf(from + at, registers));
    await Promise.all(stores.map((store) => store.save(names.map((name) => ({ name, before: UNTOUCHED, after })))));
    for (const store of stores) store.markDecided(names);
  }
  for (const store of stores) {
    for (const { identity, commits } of stores.filter((peer) => peer !== store))
      store.noteFollowed(identity.member, { storeId: identity.storeId, commit: commits });
  }
  await Promise.all(stores.map((store) => store.close()));
}

/** Builds the index of a closed store in this process, and measures what that takes. */
export async function measureIndex(dataDir: string, registers: number) {
  const store = await openStore({ dataDir });
  try {
    const [bytesBefore, cpuBefore] = [await usedBytes(), process.cpuUsage()];
    await build(store);
    await untilIndexed([dataDir]);
    const { user, system } = process.cpuUsage(cpuBefore);
    const diskBytes = (await stat(namesFileOf(storeFileOf(dataDir))).catch(() => undefined))?.size ?? 0;
    const memoryBytes = (await usedBytes()) - bytesBefore;
    return { memoryBytes, cpuUsEach: (user + system) / registers, diskBytesEach: diskBytes / registers };
  } finally {
    await store.close();
  }
}

async function build(store: Store): Promise<void> {
  while ((await store.namesAfter({ pattern: 'none', after: '', count: 1 })).next !== undefined);
}

/** Waits until the stores have not written to their indexes for a while. */
export async function untilIndexed(dataDirs: readonly string[]): Promise<void> {
  const logs = dataDirs.map((dataDir) => logOf(namesFileOf(storeFileOf(dataDir))));
  const changes = async () => await Promise.all(logs.map(async (log) => (await stat(log).catch(() => {}))?.mtimeMs));
  for (let [before, now] = ['', '?']; before !== now; [before, now] = [now, (await changes()).join()])
    await sleep(3_000);
}

async function usedBytes(): Promise<number> {
  setFlagsFromString('--expose-gc');
  const collect: () => void = runInNewContext('gc');
  // Buffers are freed some time after their collection.
  for (let times = 0; times < 3; times += 1) await sleep(20).then(collect);
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}
