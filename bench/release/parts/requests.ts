import type { SystemId } from '../../harness/gather.ts';
import { prepareReads } from '../../harness/prepare.ts';
import { type Cell, type Plan, takeTurns } from '../../harness/turns.ts';
import { layNetwork } from '../../network/network.ts';
import { measureCold } from '../../peers/compare.ts';
import { SERVICE, throughLibrary } from '../../service/contenders.ts';
import { type Figures, record, SYSTEMS } from '../results.ts';
import { type Run, startAll } from './run.ts';

export const IN_FLIGHT = [1, 16, 64, 1_024];
export const NETWORK_MS = 2.5;
/** A service is a new process in each turn, so its turns begin with a longer warm-up. */
const SERVICE_WARMUP_FACTOR = 4;

type Turns = Omit<Plan, 'operation'>;

/** Measures plain requests, and the calls of a service, with all systems on this machine. */
export async function measureMachine(run: Run): Promise<Figures> {
  const turns = await startTurns(run);
  const cold = await measureCold(turns);
  const requests = await writesAndReads(run, turns, IN_FLIGHT);
  const calls = await takeTurns({
    ...throughService(run, turns),
    operation: 'create',
    inFlight: [1_024],
    warmSeconds: run.warmSeconds,
    isWarm: true,
  });
  return { ...figuresOf('cold', cold), ...figuresOf('machine', requests), ...figuresOf('service', calls) };
}

/** Measures plain requests over a fast network. */
export async function measureNetwork(local: Run): Promise<Figures> {
  const network = await layNetwork(local.site);
  await network.setRoundTrip(NETWORK_MS);
  const run = { ...local, site: { ...local.site, ...network } };
  return figuresOf('network', await writesAndReads(run, await startTurns(run), [1, 64, 1_024]));
}

/** Lets a Node service take the place of the light client. */
export function throughService(run: Run, turns: Turns): Turns {
  return {
    ...turns,
    client: SERVICE,
    contenders: turns.contenders.map((contender) => throughLibrary(contender, run, 1)),
    warmupSeconds: SERVICE_WARMUP_FACTOR * turns.warmupSeconds,
  };
}

export async function startTurns(run: Run, systems: readonly SystemId[] = SYSTEMS): Promise<Turns> {
  const contenders = await startAll(run, systems);
  return { site: run.site, client: run.client, contenders, everyone: contenders, ...run.extent };
}

async function writesAndReads({ site, client, warmSeconds }: Run, turns: Turns, inFlight: number[]): Promise<Cell[]> {
  for (const contender of turns.contenders) await prepareReads(site, client, contender);
  const warmed = { ...turns, warmSeconds };
  return [
    ...(await takeTurns({ ...warmed, operation: 'create', inFlight })),
    ...(await takeTurns({ ...warmed, operation: 'read', inFlight: [1, 1_024] })),
  ];
}

/** Names the figures of some cells, such as `machine.create.64.p50Ms`. */
export function figuresOf(setup: string, cells: readonly Cell[]): Figures {
  const figures: Figures = {};
  for (const { contender, operation, inFlight, turns } of cells) {
    for (const name of ['perSecond', 'p50Ms', 'p99Ms', 'retries'] as const) {
      const rounds = turns.map(({ figure }) => figure[name]);
      record(figures, `${setup}.${operation}.${inFlight}.${name}`, contender, rounds);
      const beside = turns.flatMap(({ writes }) => writes?.[name] ?? []);
      if (beside.length > 0) record(figures, `${setup}.${operation}.${inFlight}.writes.${name}`, contender, beside);
    }
  }
  return figures;
}
