import { aside } from '../../growth/clusters.ts';
import { measureChanges } from '../../lead/measure.ts';
import { type Figures, record } from '../results.ts';
import { type Run, startWarm } from './run.ts';

const LEASE_MS = 5_000;

/** Measures changes of leader with the recipe `lead`, and with the election of etcd3. */
export async function measureLead(run: Run): Promise<Figures> {
  const figures: Figures = {};
  for (const system of ['stele', 'etcd'] as const) {
    const changes = await aside(run, async (own) => {
      const [contender] = await startWarm(own, [system]);
      return measureChanges(own.site, contender, { leaseMs: LEASE_MS, rounds: run.extent.rounds });
    });
    for (const name of ['resignMs', 'killMs', 'freezeMs'] as const)
      record(figures, `lead.${name}`, system, changes[name]);
  }
  return figures;
}
