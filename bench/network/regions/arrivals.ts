import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { startChild } from '../../../test/faults/torture/children.ts';
import { type Arrivals, quantile } from '../../arrivals.ts';
import type { Where } from '../../harness/gather.ts';
import { hostOf } from '../../harness/hosts.ts';
import { freshPrefix } from '../../harness/prepare.ts';
import type { Site } from '../../harness/site.ts';
import type { Contender } from '../../harness/systems/contender.ts';
import { COLD_FACTOR, inOrderOf } from '../../harness/turns.ts';
import { throughLibrary } from '../../service/contenders.ts';
import type { ArrivalTurn } from '../../service/load/arriving.ts';
import { attempt, everywhere, REGIONS, type Stage } from './clients.ts';

/** The usual writes per second in each region. */
export const RATES = [10, 50, 200];
const SERVICE = fileURLToPath(new URL('../../service/load/arriving.ts', import.meta.url));
/** The start of a turn, in which the queues fill. */
const WARMUP_MS = 200;
/** A turn lasts long enough for about this many writes in each region. */
const WRITES_MIN = 20;

/** The latency of one system at one rate in the slowest region, by round. It has no rounds if a turn failed. */
export interface Arrived {
  readonly contender: string;
  readonly perSecond: number;
  readonly rounds: readonly { readonly p50Ms: number; readonly p99Ms: number }[];
}

interface ArrivalsPlan extends Pick<Where, 'stele' | 'before'> {
  readonly rates: readonly number[];
  readonly rounds: number;
  readonly seconds: number;
}

/** Lets a service in each region write at random times through each system's library. The systems take turns. */
export async function measureArrivals(stage: Stage, plan: ArrivalsPlan): Promise<Arrived[]> {
  const { site, contenders, warmSeconds } = stage;
  const start = (one: Contender) => REGIONS.map((region) => startService(site, region, throughLibrary(one, plan, 1)));
  const working = new Map(contenders.map((contender) => [contender, start(contender)]));
  const turn = async (what: string, contender: Contender, perSecond: number, seconds: number) => {
    const services = working.get(contender);
    if (services === undefined) return [];
    const arrivals = { perSecond, warmupMs: WARMUP_MS, durationMs: 1_000 * seconds };
    const regions = await attempt(stage, `${perSecond} writes per second, ${what}: ${contender.label}`, () =>
      everywhere(async (region) => (await services[region]?.(arrivals)) ?? []),
    );
    if (regions === undefined) working.delete(contender);
    return regions ?? [];
  };
  for (const contender of contenders) {
    await turn('warming up', contender, Math.max(...plan.rates), warmSeconds * COLD_FACTOR);
  }
  const measured: Arrived[] = [];
  for (const perSecond of plan.rates) {
    const seconds = Math.max(plan.seconds, WRITES_MIN / perSecond);
    const taken = contenders.map((contender) => ({ contender, rounds: [] as Arrived['rounds'][number][] }));
    for (let round = 0; round < plan.rounds; round += 1) {
      for (const { contender, rounds } of inOrderOf(round, taken)) {
        const regions = await turn(`round ${round + 1}/${plan.rounds}`, contender, perSecond, seconds);
        const slowestMs = (share: number) => Math.max(...regions.map((timesMs) => quantile(timesMs, share)));
        rounds.push({ p50Ms: slowestMs(0.5), p99Ms: slowestMs(0.99) });
      }
    }
    for (const { contender, rounds } of taken) {
      measured.push({ contender: contender.id, perSecond, rounds: working.has(contender) ? rounds : [] });
    }
  }
  return measured;
}

/**
 * Starts a service on the host of a region, which calls the server on that host.
 * @returns a function that gives it a turn, and returns the sorted latencies.
 */
function startService(site: Site, region: number, { load }: Contender): (arrivals: Arrivals) => Promise<number[]> {
  const target = JSON.stringify({ ...load, servers: load.servers.slice(region, region + 1) });
  const node = [process.execPath, '--import', import.meta.resolve('tsx'), SERVICE, target];
  const [program = '', ...args] = [...hostOf(site, region).enter, ...node];
  const child = startChild(program, args, { stdio: ['pipe', 'pipe', 'inherit'], detached: true });
  site.undo.add(() => child.process.kill('SIGKILL') && child.exit);
  const { stdin, stdout } = child.process;
  if (stdin === null || stdout === null) throw new Error('The service did not start.');
  // The end of its output reports a service that has ended.
  stdin.on('error', () => undefined);
  const answers = createInterface(stdout)[Symbol.asyncIterator]();
  return async (arrivals) => {
    site.signal.throwIfAborted();
    stdin.write(`${JSON.stringify({ ...arrivals, prefix: freshPrefix() } satisfies ArrivalTurn)}\n`);
    const { done, value } = await answers.next();
    if (done) throw new Error(`The service in region ${region + 1} has ended (${await child.exit}).`);
    return JSON.parse(value);
  };
}
