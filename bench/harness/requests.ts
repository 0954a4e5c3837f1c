import { type Cell, type Plan, takeTurns } from './turns.ts';

const BATCH = 100;
/** How many batches are in flight. Each holds a hundred registers, so more batches would only wait. */
const BATCHES_IN_FLIGHT_MAX = 256;

export const REQUEST_PARTS = ['creates', 'reads', 'batches'] as const;

/** Measures creates and reads, and batches of those that take them. */
export async function measureRequests(
  plan: Omit<Plan, 'operation'>,
  parts: readonly string[] = REQUEST_PARTS,
): Promise<Cell[]> {
  const contenders = plan.contenders.filter(({ load }) => load.system === 'stele');
  const inFlight = plan.inFlight.filter((count) => count <= BATCHES_IN_FLIGHT_MAX);
  return [
    ...(parts.includes('creates') ? await takeTurns({ ...plan, operation: 'create' }) : []),
    ...(parts.includes('reads') ? await takeTurns({ ...plan, operation: 'read' }) : []),
    ...(parts.includes('batches')
      ? await takeTurns({ ...plan, contenders, inFlight, operation: 'batch', batch: BATCH })
      : []),
  ];
}
