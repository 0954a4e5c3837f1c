import { aside } from '../../growth/clusters.ts';
import { LARGE_IN_FLIGHT, VALUE_BYTES, writeValues } from '../../harness/large-loads.ts';
import { type Figures, SYSTEMS } from '../results.ts';
import { figuresOf, startTurns, throughService } from './requests.ts';
import { type Run, withBefore } from './run.ts';
import { memoryOf } from './size.ts';

/** Measures writes of large values: plain requests of each size, and calls of a service with the smaller one. */
export async function measureValues(run: Run): Promise<Figures> {
  const measure = (sender: 'plain' | 'service', bytes: number) =>
    aside(run, async (own) => {
      const started = await startTurns(own, withBefore(run, SYSTEMS));
      const turns = { ...started, inFlight: [LARGE_IN_FLIGHT], warmSeconds: run.warmSeconds };
      const cells = await writeValues(sender === 'service' ? throughService(own, turns) : turns, bytes);
      const name = `values.${sender}.${bytes}`;
      return { ...figuresOf(name, cells), ...memoryOf(name, turns.contenders) };
    });
  const [smaller, larger] = VALUE_BYTES;
  return {
    ...(await measure('plain', smaller)),
    ...(await measure('plain', larger)),
    ...(await measure('service', smaller)),
  };
}
