import { fileURLToPath } from 'node:url';
import type { WorkloadId } from '../../cells/workloads.ts';
import { aside } from '../../growth/clusters.ts';
import type { LoadClient, Operation } from '../../harness/client.ts';
import { median } from '../../harness/median.ts';
import type { Contender } from '../../harness/systems/contender.ts';
import { inOrderOf, takeTurns } from '../../harness/turns.ts';
import { handOver } from '../../locks/handovers.ts';
import { type Figures, record, SYSTEMS } from '../results.ts';
import { figuresOf, throughService } from './requests.ts';
import { type Run, startWarm } from './run.ts';

const HANDOVERS_PER_SECOND = 20;

function nodeClient(path: string, ...args: WorkloadId[]): LoadClient {
  return [process.execPath, '--import', import.meta.resolve('tsx'), fileURLToPath(import.meta.resolve(path)), ...args];
}

const LOADS: Record<string, readonly [client: LoadClient, operation: Operation, inFlight: number]> = {
  swap: [nodeClient('../../cells/load.ts', 'swap'), 'create', 256],
  counter: [nodeClient('../../cells/load.ts', 'counter'), 'create', 48],
  get: [nodeClient('../../cells/load.ts', 'get'), 'read', 256],
  lock: [nodeClient('../../locks/load.ts'), 'create', 256],
};

/** Measures `Cell` and `withLock`, beside the same jobs through the libraries of the peers. */
export async function measureRecipes(run: Run): Promise<Figures> {
  const { site, client, extent, warmSeconds } = run;
  const everyone = await startWarm(run, SYSTEMS);
  const turns = throughService(run, { site, client, contenders: everyone, everyone, ...extent });
  const figures: Figures = {};
  for (const [name, [load, operation, inFlight]] of Object.entries(LOADS)) {
    const plan = { ...turns, client: load, operation, inFlight: [inFlight], warmSeconds, isWarm: true };
    Object.assign(figures, figuresOf(name, await takeTurns(plan)));
  }
  return { ...figures, ...(await measureHandovers(run, turns.contenders)) };
}

/** JetStream's library has no lock that waits. */
async function measureHandovers(run: Run, contenders: readonly Contender[]): Promise<Figures> {
  const { rounds, seconds } = run.extent;
  const waiting = contenders.filter(({ id }) => id !== 'jetstream-durable');
  const figures: Figures = {};
  for (let round = 0; round < rounds; round += 1) {
    for (const { id, load } of inOrderOf(round, waiting)) {
      const timesMs = await aside(run, ({ site }) => handOver(site, load, HANDOVERS_PER_SECOND * seconds));
      record(figures, 'handover.p50Ms', id, [median(timesMs)]);
    }
  }
  return figures;
}
