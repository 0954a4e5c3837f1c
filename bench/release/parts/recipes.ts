import { aside } from '../../growth/clusters.ts';
import { type Plan, takeTurns } from '../../harness/turns.ts';
import { measureChanges } from '../../lead/measure.ts';
import { behindRoute, ROUTE_IN_FLIGHT } from '../../service/contenders.ts';
import { type Figures, record } from '../results.ts';
import { figuresOf, startTurns, throughService } from './requests.ts';
import { type Run, startWarm, withBefore } from './run.ts';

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

/** Measures a Fastify route behind the middleware, and the same route with JetStream KV. */
export async function measureMiddleware(run: Run): Promise<Figures> {
  const turns = await startTurns(run, withBefore(run, ['stele', 'jetstream-durable']));
  return figuresOf('middleware', await takeTurns(throughRoutes(run, turns)));
}

/** Returns the plan that sends first requests to the Fastify route of each system. */
export function throughRoutes(run: Run, plain: Omit<Plan, 'operation'>): Plan {
  const turns = throughService(run, plain);
  const contenders = turns.contenders.flatMap((one) => behindRoute(one).map((route) => ({ ...route, id: one.id })));
  const load = { operation: 'create', inFlight: [ROUTE_IN_FLIGHT], warmSeconds: run.warmSeconds } as const;
  return { ...turns, ...load, contenders };
}
