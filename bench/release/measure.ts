import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { asError } from '../../src/common/thrown.ts';
import { aside } from '../growth/clusters.ts';
import { canSyncAlways, machineWords, versionOf } from '../harness/machine.ts';
import { json, save } from '../harness/save.ts';
import type { Site } from '../harness/site.ts';
import { measureSlow } from '../slow/measure.ts';
import { DISKS, FLOODS, LIBRARY_FLOODS } from '../slow/rows.ts';
import { ROOT, writePages } from './pages.ts';
import { measureFailover } from './parts/failover.ts';
import { measureFreeze } from './parts/freeze.ts';
import { measureLead } from './parts/lead.ts';
import { measureRecipes } from './parts/recipes.ts';
import { measureRegions } from './parts/regions.ts';
import { measureMachine, measureNetwork } from './parts/requests.ts';
import { type Run, type RunOptions, runOf } from './parts/run.ts';
import { measureSize } from './parts/size.ts';
import { measureSlowLeader } from './parts/slow-leader.ts';
import { measureSyncs } from './parts/syncs.ts';
import { measureValues } from './parts/values.ts';
import { type Figures, figuresIn, isFinished, readResult } from './results.ts';
import { tableBesideBefore, tablesOf } from './tables.ts';

const exec = promisify(execFile);
const MEASURE = {
  regions: measureRegions,
  machine: measureMachine,
  network: measureNetwork,
  syncs: measureSyncs,
  failover: measureFailover,
  freeze: measureFreeze,
  'slow-leader': measureSlowLeader,
  slow: (run: Run) => measureSlow(run, { ...DISKS, ...FLOODS }),
  calls: (run: Run) => measureSlow(run, LIBRARY_FLOODS),
  recipes: measureRecipes,
  lead: measureLead,
  values: measureValues,
  size: (run: Run) => measureSize(run, 'size', run.keys[0]),
  millions: (run: Run) => measureSize(run, 'millions', run.keys[1]),
};
type Part = keyof typeof MEASURE;
export const PARTS = Object.keys(MEASURE) as Part[];
/** The parts whose rounds follow an event, and not `--seconds`. */
const UNTIMED: readonly Part[] = ['failover', 'freeze', 'slow-leader', 'lead'];

export type Options = RunOptions & { readonly parts?: readonly Part[] };

/** Measures the parts that are asked for or unfinished, and writes the pages after each. */
export async function measureRelease(site: Site, options: Options): Promise<void> {
  const stamp = await stampOf(options);
  const commit = await commitOf(options.stele);
  // The run has a network namespace of its own, whose loopback starts down.
  await exec('ip', ['link', 'set', 'lo', 'up']);
  const out = options.quick ? join(options.out, 'quick') : options.out;
  const saved = () => Promise.all(PARTS.map((part) => readResult(out, part, stamp)));
  const unfinished = async () => (await saved()).flatMap((result, at) => (isFinished(result) ? [] : (PARTS[at] ?? [])));
  const publish = async () => {
    const results = (await saved()).filter((result) => result !== undefined);
    await writePages(options.quick ? out : ROOT, results);
    return figuresIn(results);
  };
  const failed: Part[] = [];
  for (const part of options.parts ?? (await unfinished())) {
    const run = await runOf(site, options);
    const figures = await measurePart(run, part);
    const { rounds, seconds } = run.extent;
    const result = figures && { ...stamp, commit, rounds, ...(!UNTIMED.includes(part) && { seconds }), figures };
    if (!isFinished(result)) failed.push(part);
    if (result !== undefined) await save(out, { [`${part}.json`]: json(result) });
    await publish();
  }
  const figures = await publish();
  const tables = Object.values(tablesOf(figures));
  if (options.before !== undefined) tables.push(tableBesideBefore(figures));
  site.tell(`\n${tables.join('\n\n')}\n\nSaved in ${out}`);
  site.tell(`Unfinished parts: ${(await unfinished()).join(', ') || 'none'}.`);
  if (failed.length > 0) throw new Error(`Some figures are missing: see above. Repeat with --parts ${failed}.`);
}

/** Returns the figures of a part; undefined if it broke off. */
async function measurePart(run: Run, part: Part): Promise<Figures | undefined> {
  const { tell, signal } = run.site;
  const startedMs = performance.now();
  tell(`\nPART ${part}`);
  try {
    return await aside(run, MEASURE[part]);
  } catch (error) {
    signal.throwIfAborted();
    tell(`FAILED ${part}: ${asError(error).message}`);
    return undefined;
  } finally {
    tell(`PART ${part} took ${Math.round((performance.now() - startedMs) / 1_000)} s`);
  }
}

/** Describes what is measured. Throws if a system is missing, before any time is spent. */
async function stampOf({ stele, before, natsServer, etcd }: Options): Promise<{ version: string; setup: string }> {
  if (before !== undefined && !existsSync(before)) throw new Error(`There is no ${before}.`);
  const [version, ofNats, ofEtcd] = await Promise.all([
    versionOf(process.execPath, stele),
    versionOf(natsServer),
    versionOf(etcd),
  ]);
  if (version === undefined) throw new Error(`${stele} does not run: run npm run build first.`);
  if (ofNats === undefined || !canSyncAlways(ofNats) || ofEtcd === undefined) {
    throw new Error('Give --nats-server (2.10 or later) and --etcd. bench/peers/README.md says how to get them.');
  }
  return { version, setup: `${machineWords()}, nats-server ${ofNats} and etcd ${ofEtcd}` };
}

/** Names the commit of the checkout that holds a build. */
async function commitOf(main: string): Promise<string> {
  const git = async (...args: string[]) => (await exec('git', args, { cwd: dirname(main) })).stdout.trim();
  try {
    const commit = await git('rev-parse', '--short=8', 'HEAD');
    return (await git('status', '--porcelain', ':/src')) === '' ? commit : `${commit} with changes`;
  } catch {
    return 'an unknown commit';
  }
}
