import { gatherStatus } from '../../src/admin/cluster/gather.ts';
import type { RetireResult } from '../../src/contract/retirement.ts';
import { subjectsOf } from '../../src/contract/subjects.ts';
import { drive, type Figure } from '../harness/client.ts';
import { freshPrefix } from '../harness/prepare.ts';
import { until } from '../harness/site.ts';
import type { Stele } from '../harness/systems/stele.ts';
import { type Cell, takeTurns } from '../harness/turns.ts';
import { prefill, type Setting, startCluster } from './clusters.ts';

const IN_FLIGHT = 1_024;
const TIMEOUT_MS = 10_000;
export const ERASED_TIMEOUT_MS = 600_000;

/** One round of writes, before a rule and while its registers are erased. */
export interface ErasingRound {
  readonly without: Figure;
  readonly during: Figure;
  /** Whether the erasing lasted for the whole turn. */
  readonly hasLasted: boolean;
  readonly erasedSeconds: number;
}

export interface ManyRules {
  readonly rules: number;
  readonly addedSeconds: number;
  /** The cluster without rules, and the one with them. */
  readonly cells: readonly Cell[];
}

/** Sends a request to retire until it succeeds. */
export async function retire({ site }: Setting, { connection }: Stele, name: string, body: object = {}): Promise<void> {
  await until(`retiring ${name}`, site.signal, async () => {
    const reply = await connection.request(subjectsOf().retireOf(name), JSON.stringify(body), { timeout: TIMEOUT_MS });
    if (reply.json<RetireResult>().outcome === 'retired') return true;
    throw new Error(reply.string());
  });
}

/** Returns whether every member has erased all that the rules cover. */
export async function isErased({ connection, members }: Stele): Promise<true | undefined> {
  const states = (await gatherStatus(connection, TIMEOUT_MS)).map(({ retirement }) => retirement);
  const entries = Math.max(...states.map((state) => state?.entries ?? 0));
  return (states.length >= members.length && states.every((state) => state?.erasedEntries === entries)) || undefined;
}

/** Measures writes in one cluster, in turns without erasing and with it. */
export async function measureErasing(setting: Setting, registers: number): Promise<ErasingRound[]> {
  const { site, client, extent } = setting;
  const cluster = await startCluster(setting, 'erasing', 3);
  const turn = () => {
    const times = { warmup: `${extent.warmupSeconds}s`, duration: `${extent.seconds}s` };
    const load = { ...cluster.load, operation: 'create', prefix: freshPrefix(), inFlight: IN_FLIGHT } as const;
    return drive(client, { ...load, ...times }, site.signal);
  };
  const rounds: ErasingRound[] = [];
  for (let round = 0; round < extent.rounds; round += 1) {
    await prefill(setting, cluster, `old.${round}`, registers);
    // Settles the memory and the compiled code after the batches.
    await turn();
    const without = await turn();
    const startedMs = performance.now();
    await retire(setting, cluster, 'old', { before: round + 1 });
    const during = await turn();
    const hasLasted = !(await isErased(cluster));
    await until('erasing', site.signal, () => isErased(cluster), ERASED_TIMEOUT_MS);
    rounds.push({ without, during, hasLasted, erasedSeconds: (performance.now() - startedMs) / 1_000 });
    site.tell(`${Math.round(without.perSecond)} writes a second, and ${Math.round(during.perSecond)} while erasing`);
  }
  return rounds;
}

/** Measures writes in a cluster with many rules, in turns with one that has none. */
export async function measureRules(setting: Setting, rules: number): Promise<ManyRules> {
  const { site, client, extent } = setting;
  const [plain, ruled] = [await startCluster(setting, 'no-rules', 3), await startCluster(setting, 'rules', 3)];
  const startedMs = performance.now();
  let next = 0;
  const add = async () => {
    while (next < rules) await retire(setting, ruled, `people.${next++}`);
  };
  await Promise.all(Array.from({ length: IN_FLIGHT }, add));
  const addedSeconds = (performance.now() - startedMs) / 1_000;
  await until('erasing', site.signal, () => isErased(ruled), ERASED_TIMEOUT_MS);
  const contenders = [
    { ...plain, label: 'no rules' },
    { ...ruled, label: `${rules} rules` },
  ];
  const plan = { site, client, contenders, everyone: contenders, operation: 'create', ...extent } as const;
  for (const cluster of [plain, ruled]) await prefill(setting, cluster, 'warm', rules / 2);
  await takeTurns({ ...plan, inFlight: [IN_FLIGHT], rounds: 1 });
  return { rules, addedSeconds, cells: await takeTurns({ ...plan, inFlight: [IN_FLIGHT] }) };
}

/** Makes a UUIDv7 of the present time. */
export function uuid7(): string {
  const time = Date.now().toString(16).padStart(12, '0');
  return `${time.slice(0, 8)}-${time.slice(8)}-7${crypto.randomUUID().slice(15)}`;
}
