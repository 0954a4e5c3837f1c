import { aside } from '../../growth/clusters.ts';
import { LARGE_IN_FLIGHT, VALUE_BYTES, writeValues } from '../../harness/large-loads.ts';
import type { Figures } from '../results.ts';
import { figuresOf, startTurns, throughService } from './requests.ts';
import type { Run } from './run.ts';

/** Measures writes of large values: plain requests of each size, and calls of a service with the smaller one. */
export async function measureValues(run: Run): Promise<Figures> {
  const measure = (sender: 'plain' | 'service', bytes: number) =>
    aside(run, async (own) => {
      const turns = { ...(await startTurns(own)), inFlight: [LARGE_IN_FLIGHT], warmSeconds: run.warmSeconds };
      const cells = await writeValues(sender === 'service' ? throughService(own, turns) : turns, bytes);
      return figuresOf(`values.${sender}.${bytes}`, cells);
    });
  const [smaller, larger] = VALUE_BYTES;
  return {
    ...(await measure('plain', smaller)),
    ...(await measure('plain', larger)),
    ...(await measure('service', smaller)),
  };
}
