import { Option } from 'commander';
import type { LoadClient } from './client.ts';
import { peakMemoryBytes } from './cpu.ts';
import type { Gathered } from './gather.ts';
import { untilIdle } from './idle.ts';
import { machineWords } from './machine.ts';
import { type CommonOptions, type Extent, warmSecondsOf, wholeNumbers } from './options.ts';
import { prepareReads } from './prepare.ts';
import { type LargeFigures, largeMarkdown } from './report/large-markdown.ts';
import { json, save } from './save.ts';
import { inNewSite, type Site } from './site.ts';
import type { Contender } from './systems/contender.ts';
import { type Cell, type Plan, takeTurns, warm } from './turns.ts';

/* Large stores and large values. Each load gets new servers, so that none inherits the data or the memory of another. */

export const LARGE_IN_FLIGHT = 64;
export const KEYS = [200_000, 2_000_000] as const;
export const QUICK_KEYS = [2_000, 4_000] as const;
export const VALUE_BYTES = [4_096, 61_440] as const;
const FILL_IN_FLIGHT = 1_024;
/** Few writes in flight make many batches, and the number of batches decides when Node compiles a member's code. */
const WARM_IN_FLIGHT = 16;

/** Large values or a slow disk can make a request of stele time out. The client then repeats it, and counts that. */
export function repeating(load: Contender['load']): Contender['load'] {
  return load.system === 'stele' && !load.library ? { ...load, retry: true, tryTimeout: '10s' } : load;
}

type Turns = Omit<Plan, 'operation'>;

/** Fills each system with keys, and measures reads of random ones. */
export async function readAtRandom(turns: Turns, keys: number, valueBytes?: number): Promise<Cell[]> {
  return takeTurns(await fillForReads(turns, keys, valueBytes));
}

/** Fills each system with keys, lets it finish its background work, and returns the plan that reads random ones. */
export async function fillForReads(turns: Turns, keys: number, valueBytes = 64): Promise<Plan> {
  const reads = { prefix: 'exists', keys, atRandom: true } as const;
  const contenders = turns.contenders.map((one) => ({ ...one, load: { ...repeating(one.load), valueBytes }, reads }));
  for (const contender of contenders) await prepareReads(turns.site, turns.client, contender, FILL_IN_FLIGHT);
  for (const contender of contenders) await untilIdle(turns.site, contender);
  return { ...turns, contenders, operation: 'read' };
}

/** Measures writes of one size. The long warm-up has small values, since large ones would fill the disk. */
export async function writeValues(turns: Turns, valueBytes: number): Promise<Cell[]> {
  const small = { ...turns, operation: 'create', inFlight: [WARM_IN_FLIGHT] } as const;
  for (const contender of turns.contenders) await warm(small, contender, WARM_IN_FLIGHT);
  const contenders = turns.contenders.map((one) => ({
    ...one,
    load: { ...repeating(one.load), valueBytes },
  }));
  return takeTurns({ ...turns, contenders, operation: 'create', isWarm: true });
}

export interface LargeOptions extends CommonOptions {
  readonly parts: readonly string[];
  readonly warm?: number;
  readonly keys?: readonly number[];
  readonly valueBytes: readonly number[];
  /** The size of the values that are read. */
  readonly readBytes?: number;
}

/** Makes the flag for the sizes of the part `values`. */
export function valueBytesOption(sizes: readonly number[]): Option {
  return new Option('--value-bytes <list>', 'values: their sizes').argParser(wholeNumbers(64)).default(sizes);
}

interface Setting {
  readonly client: LoadClient;
  readonly extent: Extent;
  readonly start: (site: Site) => Promise<Gathered>;
}

/** Measures the parts `random-reads` and `values` if the options name them, and saves a report of their own. */
export async function compareLargeLoads(site: Site, setting: Setting, options: LargeOptions): Promise<void> {
  const { parts, out, quick, keys = quick ? QUICK_KEYS : KEYS, valueBytes, inFlight = [LARGE_IN_FLIGHT] } = options;
  const extent = { ...setting.extent, inFlight };
  const loads: LargeFigures[] = [];
  const report = { startedAt: new Date().toISOString(), machine: machineWords(), extent, loads };
  const add = (title: string, measure: (turns: Turns) => Promise<Cell[]>) =>
    inNewSite(site, async (own) => {
      const { contenders, missing } = await setting.start(own);
      const turns = { site: own, client: setting.client, contenders, everyone: contenders, ...extent };
      const cells = await measure({ ...turns, warmSeconds: warmSecondsOf(options) });
      const rows = contenders.map(({ id, label, replicas = [] }) => {
        const running = replicas.map(({ server }) => server()).filter(({ ended }) => ended() === undefined);
        return { id, label, peakMemoryBytes: Math.max(...running.map(({ pid }) => peakMemoryBytes(pid))) };
      });
      loads.push({ title, contenders: rows, missing, cells });
      await save(out, { 'large.md': largeMarkdown(report), 'large.json': json(report) });
    });
  for (const count of parts.includes('random-reads') ? keys : [])
    await add(`Reads at random of ${count.toLocaleString('en')} keys`, (turns) =>
      readAtRandom(turns, count, options.readBytes),
    );
  for (const bytes of parts.includes('values') ? valueBytes : [])
    await add(`Writes of ${bytes.toLocaleString('en')} bytes`, (turns) => writeValues(turns, bytes));
  if (loads.length === 0) return;
  site.tell(`\n${largeMarkdown(report)}\nSaved in ${out}`);
  if (loads.some(({ cells }) => cells.some(({ failure }) => failure !== undefined)))
    throw new Error('Some figures are missing: see above, Failed.');
}
