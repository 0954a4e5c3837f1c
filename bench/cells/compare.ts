import { fileURLToPath } from 'node:url';
import { gather, type SystemId } from '../harness/gather.ts';
import { machineWords } from '../harness/machine.ts';
import { type CommonOptions, extentOf } from '../harness/options.ts';
import { middleOf, ratioOf } from '../harness/report/figures.ts';
import { figure, table, times } from '../harness/report/markdown.ts';
import { json, save } from '../harness/save.ts';
import type { Site } from '../harness/site.ts';
import { type Cell, type Plan, takeTurns, warm } from '../harness/turns.ts';
import { throughLibrary } from '../service/contenders.ts';
import type { WorkloadId } from './load/workloads.ts';

export const SYSTEMS = ['stele', 'jetstream-durable', 'etcd'] as const satisfies readonly SystemId[];
export const FULL = { seconds: 2, rounds: 2, warmupSeconds: 1 };
export type Options = CommonOptions & { readonly only: readonly SystemId[]; readonly etcd: string };

const ROWS = [
  { id: 'swap', title: '`compareAndSet` on 256 cells', operation: 'create', inFlight: 256 },
  { id: 'counter', title: '48 callers on three connections add to one counter', operation: 'create', inFlight: 48 },
  { id: 'get', title: '`get` of 256 unchanged cells', operation: 'read', inFlight: 256 },
] as const satisfies readonly { readonly id: WorkloadId; readonly [more: string]: unknown }[];

const LOAD = fileURLToPath(new URL('./load/main.ts', import.meta.url));

export async function compareCells(site: Site, options: Options): Promise<void> {
  const gathered = await gather(site, options.only, { ...options, speaksEtcd: true });
  const contenders = gathered.contenders.map((contender) => throughLibrary(contender, options, 1));
  const extent = extentOf(options, FULL);
  const planOf = ({ id, operation, inFlight }: (typeof ROWS)[number]): Plan => ({
    site,
    client: [process.execPath, '--import', import.meta.resolve('tsx'), LOAD, id],
    contenders,
    everyone: contenders,
    ...extent,
    operation,
    inFlight: [inFlight],
  });
  const [first] = ROWS;
  const warmSeconds = options.quick ? 0 : 0.5;
  for (const contender of contenders) await warm({ ...planOf(first), warmSeconds }, contender, first.inFlight);
  const rows = [];
  for (const row of ROWS) {
    site.tell(row.title);
    rows.push({ ...row, cells: await takeTurns(planOf(row)) });
  }
  const head = ['calls a second', ...contenders.map(({ label }) => label), 'stele ÷ KV', 'stele ÷ etcd'];
  const lines = rows.map(({ title, cells }) => [
    title,
    ...cells.map(rateOf),
    ...SYSTEMS.slice(1).map((id) => ratioTo(id, cells)),
  ]);
  const markdown = `${[table(head, lines), ...gathered.missing, machineWords()].join('\n\n')}\n`;
  await save(options.out, { 'cells.md': markdown, 'cells.json': json({ extent, rows }) });
  site.tell(`\n${markdown}\nSaved in ${options.out}`);
  if (rows.some(({ cells }) => cells.some(({ failure }) => failure !== undefined)))
    throw new Error('Some figures are missing: see above, FAILED.');
}

function rateOf(cell: Cell): string {
  return cell.failure === undefined ? figure(middleOf(cell).perSecond) : 'failed';
}

function ratioTo(peer: SystemId, cells: readonly Cell[]): string {
  const [own, its] = ['stele', peer].map((id) => cells.find((cell) => cell.contender === id && !cell.failure));
  return own && its ? times(ratioOf(own, its, 'perSecond')) : '';
}
