import { gather, type SystemId, type Where } from '../harness/gather.ts';
import { machineWords } from '../harness/machine.ts';
import { type CommonOptions, extentOf } from '../harness/options.ts';
import { prepare } from '../harness/prepare.ts';
import { json, save } from '../harness/save.ts';
import type { Site } from '../harness/site.ts';
import { takeTurns } from '../harness/turns.ts';
import { atOnce, BURST, behindRoute, FULL, ROUTE_IN_FLIGHT, SERVICE, throughLibrary, warmed } from './contenders.ts';
import { memoryOverKeys } from './expiring.ts';
import { type ServiceReport, serviceMarkdown } from './report.ts';

export type Options = CommonOptions &
  Omit<Where, 'speaksEtcd'> & { readonly only: readonly SystemId[]; readonly expiringKeys?: number };

export async function compareServices(site: Site, options: Options): Promise<void> {
  const startedAt = new Date().toISOString();
  const { only, out, quick, expiringKeys = quick ? 5_000 : 1_000_000 } = options;
  const extent = extentOf(options, FULL);
  const gathered = await gather(site, only, { ...options, speaksEtcd: true });
  const inFlightMax = Math.max(...extent.inFlight);
  const called = gathered.contenders.map((contender) => throughLibrary(contender, options, inFlightMax));
  const { contenders, missing } = await prepare(site, SERVICE, called, quick);
  const own = contenders.filter(({ id }) => id === 'stele');
  const readers = [...contenders, ...own.map(warmed)];
  const plan = { site, client: SERVICE, contenders, everyone: contenders, ...extent };
  const creates = await takeTurns({ ...plan, operation: 'create' });
  const reads = await takeTurns({ ...plan, contenders: readers, operation: 'read' });
  const bursts = await takeTurns({ ...plan, contenders: own.map(atOnce), operation: 'create', inFlight: [BURST] });
  const routes = contenders.flatMap(behindRoute);
  const requests = await takeTurns({ ...plan, contenders: routes, operation: 'create', inFlight: [ROUTE_IN_FLIGHT] });
  const [plugin] = own.flatMap(behindRoute);
  const memory = plugin === undefined || expiringKeys === 0 ? [] : await memoryOverKeys(site, plugin, expiringKeys);
  const report: ServiceReport = {
    startedAt,
    machine: machineWords(),
    extent,
    contenders: [...readers, ...routes].map(({ id, label, note }) => ({ id, label, note })),
    missing: [...gathered.missing, ...missing],
    cells: [...creates, ...reads, ...bursts, ...requests],
    memory,
  };
  await save(out, { 'service.md': serviceMarkdown(report), 'service.json': json(report) });
  site.tell(`\n${serviceMarkdown(report)}\nSaved in ${out}`);
  if (report.cells.some(({ failure }) => failure !== undefined))
    throw new Error('Some figures are missing: see above, Failed.');
}
