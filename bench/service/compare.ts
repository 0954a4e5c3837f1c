import { gather, type Where } from '../harness/gather.ts';
import { machineWords } from '../harness/machine.ts';
import { type CommonOptions, extentOf, type SystemOptions, warmSecondsOf } from '../harness/options.ts';
import { prepare } from '../harness/prepare.ts';
import { json, save } from '../harness/save.ts';
import type { Site } from '../harness/site.ts';
import { type Plan, takeTurns } from '../harness/turns.ts';
import { atOnce, BURST, behindRoute, FULL, ROUTE_IN_FLIGHT, SERVICE, throughLibrary, warmed } from './contenders.ts';
import { memoryOverKeys } from './expiring.ts';
import { type ServiceReport, serviceMarkdown } from './report.ts';

export const PARTS = ['creates', 'reads', 'burst', 'route'] as const;
type Part = (typeof PARTS)[number];
export type Options = CommonOptions &
  Omit<Where, 'speaksEtcd'> &
  SystemOptions<Part> & { readonly expiringKeys?: number };

export async function compareServices(site: Site, options: Options): Promise<void> {
  const startedAt = new Date().toISOString();
  const { only, parts, out, quick, expiringKeys = quick ? 5_000 : 1_000_000 } = options;
  const extent = extentOf(options, FULL);
  const gathered = await gather(site, only, { ...options, speaksEtcd: true });
  const inFlightMax = Math.max(...extent.inFlight);
  const called = gathered.contenders.map((contender) => throughLibrary(contender, options, inFlightMax));
  const { contenders, missing } = parts.includes('reads')
    ? await prepare(site, SERVICE, called)
    : { contenders: called, missing: [] };
  const own = contenders.filter(({ id }) => id === 'stele');
  const readers = [...contenders, ...own.map(warmed)];
  const plan = {
    site,
    client: SERVICE,
    contenders,
    everyone: contenders,
    ...extent,
    warmSeconds: warmSecondsOf(options),
  };
  const measure = async (part: Part, what: Pick<Plan, 'operation'> & Partial<Plan>) =>
    parts.includes(part) ? takeTurns({ ...plan, ...what }) : [];
  const creates = await measure('creates', { operation: 'create' });
  const reads = await measure('reads', { contenders: readers, operation: 'read' });
  const bursts = await measure('burst', {
    contenders: own.map(atOnce),
    operation: 'create',
    inFlight: [BURST],
    warmSeconds: 0,
  });
  const routes = contenders.flatMap(behindRoute);
  const requests = await measure('route', { contenders: routes, operation: 'create', inFlight: [ROUTE_IN_FLIGHT] });
  const [plugin] = parts.includes('route') ? own.flatMap(behindRoute) : [];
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
