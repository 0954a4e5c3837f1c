import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { asError } from '../../src/contract/thrown.ts';
import { aside } from '../growth/clusters.ts';
import { buildClient } from '../harness/client-build.ts';
import { NO_ETCD_LIBRARY } from '../harness/gather.ts';
import { KEYS, QUICK_KEYS } from '../harness/large-loads.ts';
import { canSyncAlways, machineWords, versionOf } from '../harness/machine.ts';
import type { CommonOptions } from '../harness/options.ts';
import { json, save } from '../harness/save.ts';
import type { Site } from '../harness/site.ts';
import { ROOT, writePages } from './pages.ts';
import { measureFailover } from './parts/failover.ts';
import { measureRegions } from './parts/regions.ts';
import { measureMachine, measureNetwork } from './parts/requests.ts';
import type { Run } from './parts/run.ts';
import { measureSize } from './parts/size.ts';
import { measureValues } from './parts/values.ts';
import { type Figures, isFinished, readResult } from './results.ts';
import { tableBesideBefore, tablesOf } from './tables.ts';

const exec = promisify(execFile);
const MEASURE = {
  regions: measureRegions,
  machine: measureMachine,
  network: measureNetwork,
  failover: measureFailover,
  values: measureValues,
  size: (run: Run) => measureSize(run, 'size', run.keys[0]),
  millions: (run: Run) => measureSize(run, 'millions', run.keys[1]),
};
type Part = keyof typeof MEASURE;
export const PARTS = Object.keys(MEASURE) as Part[];

export const FULL = { rounds: 3, seconds: 1, warmupSeconds: 0.3, warmSeconds: 2, arrivalSeconds: 3, keys: KEYS };
const QUICK = { rounds: 1, seconds: 1, warmupSeconds: 0.1, warmSeconds: 1, arrivalSeconds: 0.5, keys: QUICK_KEYS };

export type Options = CommonOptions & Pick<Run, 'etcd' | 'before'> & { readonly parts?: readonly Part[] };

/** Measures the parts that are asked for or unfinished, and writes the pages after each. */
export async function measureRelease(site: Site, options: Options): Promise<void> {
  const stamp = await stampOf(options);
  const run = await runOf(site, options);
  const out = options.quick ? join(options.out, 'quick') : options.out;
  const saved = () => Promise.all(PARTS.map((part) => readResult(out, part, stamp)));
  const unfinished = async () => (await saved()).flatMap((result, at) => (isFinished(result) ? [] : (PARTS[at] ?? [])));
  const publish = async () => {
    const figures: Figures = Object.assign({}, ...(await saved()).map((result) => result?.figures));
    if (Object.keys(figures).length > 0) await writePages(options.quick ? out : ROOT, { ...stamp, figures });
    return figures;
  };
  const failed: Part[] = [];
  for (const part of options.parts ?? (await unfinished())) {
    const figures = await measurePart(run, part);
    const result = figures && { ...stamp, figures };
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

async function runOf(site: Site, options: Options): Promise<Run> {
  const { client, speaksEtcd } = await buildClient(site.tell, true);
  if (!speaksEtcd) throw new Error(`No etcd: ${NO_ETCD_LIBRARY}`);
  // The run has a network namespace of its own, whose loopback starts down.
  await exec('ip', ['link', 'set', 'lo', 'up']);
  const sizes = options.quick ? QUICK : FULL;
  const { stele, before, natsServer, etcd, rounds = sizes.rounds, seconds = sizes.seconds } = options;
  const extent = { inFlight: [], rounds, seconds, warmupSeconds: sizes.warmupSeconds };
  return { ...sizes, site, client, stele, natsServer, etcd, extent, ...(before === undefined ? {} : { before }) };
}
