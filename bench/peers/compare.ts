import type { BuiltClient } from '../harness/client-build.ts';
import { cpuSeconds } from '../harness/cpu.ts';
import { gather, type Where } from '../harness/gather.ts';
import { machineWords } from '../harness/machine.ts';
import { type CommonOptions, extentOf, type SystemOptions, warmSecondsOf } from '../harness/options.ts';
import { prepare } from '../harness/prepare.ts';
import { COLD_WRITES, ECHO, type PeersReport } from '../harness/report/peers-report.ts';
import { measureRequests, REQUEST_PARTS } from '../harness/requests.ts';
import { json, save } from '../harness/save.ts';
import type { Site } from '../harness/site.ts';
import type { Contender } from '../harness/systems/contender.ts';
import { type Cell, type Plan, pidsOf, takeTurns } from '../harness/turns.ts';
import { peersMarkdown } from './peers-markdown.ts';
import { peersPlots } from './peers-plots.ts';

const IDLE_MS = 3_000;

export const PARTS = ['cold', 'echo', ...REQUEST_PARTS] as const;
export type Options = CommonOptions & Omit<Where, 'speaksEtcd'> & SystemOptions<(typeof PARTS)[number]>;

export async function comparePeers(site: Site, { client, speaksEtcd }: BuiltClient, options: Options): Promise<void> {
  const startedAt = new Date().toISOString();
  const extent = extentOf(options);
  const gathered = await gather(site, options.only, { ...options, speaksEtcd });
  const { parts } = options;
  const started = { site, client, contenders: gathered.contenders, everyone: gathered.contenders, ...extent };
  const cold = parts.includes('cold') ? await measureCold(started) : [];
  const ready = parts.includes('reads')
    ? await prepare(site, client, gathered.contenders)
    : { ...gathered, missing: [] };
  const { contenders } = ready;
  const missing = [...gathered.missing, ...ready.missing];
  const idle = await idleCores(contenders);
  for (const { id, label } of contenders)
    site.tell(`${label}, idle: ${((idle.get(id) ?? 0) * 100).toFixed(1)} % of a core`);
  const plan = { ...started, contenders };
  const echoes = parts.includes('echo') ? echoOver(contenders) : [];
  const cells = [
    ...(await takeTurns({ ...plan, contenders: echoes, operation: 'create', rounds: 1 })),
    ...(await measureRequests({ ...plan, warmSeconds: warmSecondsOf(options) }, parts)),
  ];
  const described = contenders.map(({ id, label, note }) => ({ id, label, note, idleCores: idle.get(id) ?? 0 }));
  const report: PeersReport = {
    startedAt,
    machine: machineWords(),
    extent,
    contenders: described,
    missing,
    cold,
    cells,
  };
  await save(options.out, { ...peersPlots(report), 'peers.md': peersMarkdown(report), 'peers.json': json(report) });
  site.tell(`\n${peersMarkdown(report)}\nSaved in ${options.out}`);
  if ([...cold, ...cells].some(({ failure }) => failure !== undefined))
    throw new Error('Some figures are missing: see above, Failed.');
}

/** Measures the first writes that each system gets, one at a time. */
export function measureCold(plan: Omit<Plan, 'operation'>): Promise<Cell[]> {
  const contenders = plan.contenders.map((one) => ({ ...one, load: { ...one.load, count: COLD_WRITES } }));
  return takeTurns({ ...plan, contenders, operation: 'create', inFlight: [1], rounds: 1 });
}

/** Measures the client alone, against its own responder over the running NATS servers. */
function echoOver(contenders: readonly Contender[]): Contender[] {
  const onNats = contenders.find(({ load }) => load.system === 'stele' || load.system === 'jetstream');
  if (onNats === undefined) return [];
  const load = { system: 'echo', servers: onNats.load.servers };
  return [{ id: ECHO, label: 'the client alone (echo)', note: '', servers: onNats.servers, load }];
}

/** Measures how many cores each system keeps busy without any requests. */
async function idleCores(contenders: readonly Contender[]): Promise<Map<string, number>> {
  const now = () => contenders.map((contender) => cpuSeconds(pidsOf([contender])));
  const before = now();
  await new Promise((resolve) => setTimeout(resolve, IDLE_MS));
  const after = now();
  const used = (index: number) => ((after[index] ?? 0) - (before[index] ?? 0)) / (IDLE_MS / 1_000);
  return new Map(contenders.map(({ id }, index) => [id, used(index)]));
}
