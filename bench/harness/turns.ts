import { setTimeout as sleep } from 'node:timers/promises';
import { drive, type Figure, type Load, type LoadClient, type Operation } from './client.ts';
import { cpuSeconds } from './cpu.ts';
import { freshPrefix, READS } from './prepare.ts';
import { endedOf } from './servers.ts';
import type { Site } from './site.ts';
import type { Contender } from './systems/contender.ts';

/** The pause between two turns, so that unfinished work of one system does not slow down the next. */
const PAUSE_MS = 500;
/** How long the requests of a failed turn may take to end. */
const AFTER_FAILURE_MS = 5_000;
/** V8 has compiled the path of a batch after about 10,000 batches, which take several times as long as a usual warm-up. */
export const COLD_FACTOR = 6;
/** The most writes in flight beside a load. The latency of a write counts from its planned time. */
const BESIDE_IN_FLIGHT = 64;

/** The figures of one system in one turn. */
export interface Turn {
  readonly figure: Figure;
  /** The figures of the writes beside the load, if the plan has any. */
  readonly writes?: Figure;
  /** How many cores the system kept busy, and how many all other running systems did meanwhile. */
  readonly systemCores: number;
  readonly otherCores: number;
}

/** All turns of a system with one operation and one number in flight. */
export interface Cell {
  readonly contender: string;
  readonly operation: Operation;
  readonly inFlight: number;
  /** How many registers a request holds: more than one for batches. */
  readonly registers: number;
  readonly turns: readonly Turn[];
  /** Says why there is no figure: an answer was wrong or missing. */
  readonly failure?: string;
}

export interface Plan {
  readonly site: Site;
  readonly client: LoadClient;
  readonly contenders: readonly Contender[];
  /** All running systems, measured or not. */
  readonly everyone: readonly Contender[];
  readonly operation: Operation;
  readonly inFlight: readonly number[];
  readonly rounds: number;
  readonly seconds: number;
  /** The start of each turn, which does not count. */
  readonly warmupSeconds: number;
  /** How long each system gets a load before its first turn under that load; not at all unless given. */
  readonly warmSeconds?: number;
  /** Whether the servers have had the long warm-up that their first writes otherwise get. */
  readonly isWarm?: boolean;
  readonly batch?: number;
  /** The rate at which a second client writes new keys during each turn. Only the client in Go keeps a rate. */
  readonly writesPerSecond?: number;
  /** The rate of the measured operation, if it is not to run as fast as it can. */
  readonly rate?: number;
}

/**
 * Measures the contenders in turns of a few seconds, for one number in flight after another. Each round begins with another
 * contender, so that changes in the load of the machine affect all of them alike.
 */
export async function takeTurns(plan: Plan): Promise<Cell[]> {
  const cells: Cell[] = [];
  for (const inFlight of plan.inFlight) cells.push(...(await takeRounds(plan, inFlight)));
  return cells;
}

/** Returns the order of the turns in a round. */
export function inOrderOf<T>(round: number, all: readonly T[]): T[] {
  const first = round % all.length;
  return [...all.slice(first), ...all.slice(0, first)];
}

async function takeRounds(plan: Plan, inFlight: number): Promise<Cell[]> {
  const { contenders, operation, site } = plan;
  const turns = new Map(contenders.map(({ id }): [string, Turn[]] => [id, []]));
  const failures = new Map<string, string>();
  const attempt = async ({ id, label }: Contender, work: () => Promise<void>) => {
    if (failures.has(id)) return;
    try {
      await work();
    } catch (error) {
      site.signal.throwIfAborted();
      failures.set(id, error instanceof Error ? error.message : String(error));
      site.tell(`FAILED ${label}: ${failures.get(id)}`);
      await sleep(AFTER_FAILURE_MS);
    }
  };
  for (const contender of contenders) await attempt(contender, () => warm(plan, contender, inFlight));
  for (let round = 0; round < plan.rounds; round += 1) {
    for (const contender of inOrderOf(round, contenders)) {
      await attempt(contender, async () => {
        const turn = await takeTurn(plan, contender, inFlight);
        turns.get(contender.id)?.push(turn);
        site.tell(progressLine(plan, contender, inFlight, round, turn.figure));
      });
    }
  }
  const registers = operation === 'batch' ? (plan.batch ?? 1) : 1;
  return contenders.map(({ id }) => {
    const failure = failures.get(id);
    // Some rounds went well, but a figure from these alone would flatter the system.
    const taken = failure === undefined ? (turns.get(id) ?? []) : [];
    return {
      contender: id,
      operation,
      inFlight,
      registers,
      turns: taken,
      ...(failure === undefined ? {} : { failure }),
    };
  });
}

/** Sends the load that is about to be measured. Code that V8 has compiled under another load may not fit this one. */
export async function warm(plan: Plan, contender: Contender, inFlight: number): Promise<void> {
  const { site, operation, warmSeconds = 0 } = plan;
  if (warmSeconds === 0) return;
  const isFirst = operation === 'create' && inFlight === Math.min(...plan.inFlight);
  const seconds = isFirst && !plan.isWarm ? warmSeconds * COLD_FACTOR : warmSeconds;
  site.tell(`warming up, ${operation}, ${inFlight} in flight: ${contender.label}`);
  await driven(plan, contender, { ...loadOf(plan, contender, inFlight), warmup: '0s', duration: `${seconds}s` });
}

function loadOf(
  { operation, batch, rate, warmupSeconds, seconds }: Plan,
  contender: Contender,
  inFlight: number,
): Load {
  return {
    operation,
    prefix: freshPrefix(),
    ...contender.load,
    ...(operation === 'read' ? (contender.reads ?? READS) : {}),
    ...(batch === undefined ? {} : { batch }),
    ...(rate === undefined ? {} : { rate }),
    inFlight,
    warmup: `${warmupSeconds}s`,
    duration: `${seconds}s`,
  };
}

async function takeTurn(plan: Plan, contender: Contender, inFlight: number): Promise<Turn> {
  await sleep(PAUSE_MS);
  const own = pidsOf([contender]);
  const others = pidsOf(plan.everyone).filter((pid) => !own.includes(pid));
  const now = () => [own, others].map(cpuSeconds);
  const [before, startedMs] = [now(), performance.now()];
  const [figure, writes] = await Promise.all([
    driven(plan, contender, loadOf(plan, contender, inFlight)),
    writeBeside(plan, contender),
  ]);
  const tookSeconds = (performance.now() - startedMs) / 1_000;
  const [systemCores = 0, otherCores = 0] = now().map((cpu, at) => (cpu - (before[at] ?? 0)) / tookSeconds);
  return { figure, ...(writes && { writes }), systemCores, otherCores };
}

async function writeBeside(plan: Plan, contender: Contender): Promise<Figure | undefined> {
  if (plan.writesPerSecond === undefined) return undefined;
  const writes = loadOf({ ...plan, operation: 'create' }, contender, BESIDE_IN_FLIGHT);
  return await driven(plan, contender, { ...writes, rate: plan.writesPerSecond });
}

/** Adds to a failure which of the servers has ended, if any. */
async function driven({ client, site }: Plan, { servers }: Contender, load: Load): Promise<Figure> {
  try {
    return await drive(client, load, site.signal);
  } catch (error) {
    const ended = endedOf(servers);
    if (ended === undefined || site.signal.aborted) throw error;
    throw new Error(`${error instanceof Error ? error.message : error}\n${ended}`);
  }
}

export function pidsOf(contenders: readonly Contender[]): number[] {
  return contenders.flatMap(({ servers }) => servers.map(({ pid }) => pid));
}

function progressLine(plan: Plan, { label }: Contender, inFlight: number, round: number, figure: Figure): string {
  const { perSecond, p50Ms, p99Ms } = figure;
  const what = `${plan.operation} ${String(inFlight).padStart(5)} in flight, round ${round + 1}/${plan.rounds}`;
  const rate = `${Math.round(perSecond).toLocaleString('en')}/s`.padStart(10);
  return `${what}  ${label.padEnd(34)} ${rate}  p50 ${p50Ms.toFixed(2)} ms  p99 ${p99Ms.toFixed(1)} ms`;
}
