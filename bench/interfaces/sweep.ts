import { addAbortListener } from 'node:events';
import { inNewSite, type Site } from '../harness/site.ts';
import { inOrderOf } from '../harness/turns.ts';
import { type NamedRow, sizesOf } from './catalog.ts';
import type { Result, Times } from './report.ts';
import { connectRig, type Rig, type Setup, startSystems } from './rig.ts';

/** How long a step may take beyond its planned time. A watch that misses a register would wait for ever. */
const OVERRUN_MS = 60_000;

export interface Sweep extends Setup {
  readonly seed: number;
  readonly seconds: number;
  readonly rounds: number;
  /** Aborts when the time for the whole sweep is over. */
  readonly deadline: AbortSignal;
}

/** Measures the rows, on new servers for each group. A row that fails has no times, and the others go on. */
export async function sweepRows(site: Site, sweep: Sweep, rows: readonly NamedRow[]): Promise<Result[]> {
  const timed = { ...site, signal: AbortSignal.any([site.signal, sweep.deadline]) };
  const results = new Map<NamedRow, Result>();
  const note = (row: NamedRow, outcome: Pick<Result, 'times' | 'failure'>) => {
    const { name, input, baseline } = row;
    results.set(row, { name, unit: input[1], sizes: sizesOf(row, sweep.seed), baseline: baseline[0], ...outcome });
  };
  const fail = (failed: readonly NamedRow[]) => (error: unknown) => {
    site.signal.throwIfAborted();
    const failure = sweep.deadline.aborted ? 'The time of --minutes was over.' : String(error);
    for (const row of failed) if (!results.has(row)) note(row, { failure });
  };
  for (const [group, members] of Map.groupBy(rows, (row) => row.group)) {
    await inNewSite(timed, async (shared) => {
      shared.signal.throwIfAborted();
      const systems = await startSystems(shared, sweep, group === 'stream');
      for (const row of members) {
        shared.signal.throwIfAborted();
        const startMs = performance.now();
        await inNewSite(shared, async (own) => {
          note(row, { times: await timeRow(await connectRig(own, sweep, systems), sweep, row) });
        }).catch(fail([row]));
        const seconds = ((performance.now() - startMs) / 1_000).toFixed(0);
        site.tell(`${row.name}, ${seconds} s: ${results.get(row)?.failure ?? 'measured'}`);
      }
    }).catch(fail(members));
  }
  return [...results.values()];
}

/** Gives both sides their turns on both inputs. The first round warms them, and does not count. */
async function timeRow(rig: Rig, sweep: Sweep, row: NamedRow): Promise<[Times, Times]> {
  const seconds = sweep.seconds * (row.turnFactor ?? 1);
  const limitMs = Math.ceil(OVERRUN_MS + 1_000 * (seconds + sweep.warmSeconds));
  const inTime = async <T>(step: T | Promise<T>): Promise<T> => {
    const late = Promise.withResolvers<never>();
    const timer = setTimeout(() => late.reject(new Error(`A step took over ${limitMs} ms.`)), limitMs);
    using _ = addAbortListener(rig.site.signal, () => late.reject(rig.site.signal.reason));
    return await Promise.race([step, late.promise]).finally(() => clearTimeout(timer));
  };
  const prepare = async (size: number) => ({
    stele: await inTime(row.stele(rig, size)),
    baseline: await inTime(row.baseline[1](rig, size)),
    times: { stele: [] as number[], baseline: [] as number[] },
  });
  const [smallSize, largeSize] = sizesOf(row, sweep.seed);
  const [small, large] = [await prepare(smallSize), await prepare(largeSize)];
  for (let round = 0; round <= sweep.rounds; round += 1) {
    for (const input of [small, large]) {
      for (const side of inOrderOf(round, ['stele', 'baseline'] as const)) {
        const jobMs = await inTime(input[side](seconds));
        if (round > 0) input.times[side].push(jobMs);
      }
    }
  }
  return [small.times, large.times];
}
