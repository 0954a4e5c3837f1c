import type { Extent } from '../../harness/options.ts';
import { freshPrefix } from '../../harness/prepare.ts';
import type { Contender } from '../../harness/systems/contender.ts';
import { COLD_FACTOR, inOrderOf } from '../../harness/turns.ts';
import { attempt, driveIn, everywhere, type Stage, type Work } from './clients.ts';

/** The writes in flight in each region. */
export const IN_FLIGHT = 256;

/** The writes a second of a system, by round and then by region. It has no rounds if one of them failed. */
export interface Rates {
  readonly contender: string;
  readonly rounds: readonly (readonly number[])[];
}

/** Loads each system from all regions at once. The systems take turns, and each round begins with another one. */
export async function measureLoad(stage: Stage, { rounds, seconds, warmupSeconds }: Extent): Promise<Rates[]> {
  const { contenders, warmSeconds } = stage;
  const taken = new Map(contenders.map((contender): [Contender, number[][]] => [contender, []]));
  const write = async (what: string, contender: Contender, how: Pick<Work, 'warmup' | 'duration' | 'retry'>) => {
    if (!taken.has(contender)) return [];
    const work = { ...how, operation: 'create', inFlight: IN_FLIGHT } as const;
    const figures = await attempt(stage, `${IN_FLIGHT} in flight in each region, ${what}: ${contender.label}`, () =>
      everywhere((region) => driveIn(stage, region, contender, { ...work, prefix: freshPrefix() })),
    );
    if (figures === undefined) taken.delete(contender);
    return figures?.map(({ perSecond }) => perSecond) ?? [];
  };
  for (const contender of warmSeconds > 0 ? contenders : []) {
    // A cold member on a busy machine may answer `unknown` to this burst. Nothing is measured yet, so the client repeats.
    await write('warming up', contender, { warmup: '0s', duration: `${warmSeconds * COLD_FACTOR}s`, retry: true });
  }
  const turn = { warmup: `${warmupSeconds}s`, duration: `${seconds}s` };
  for (let round = 0; round < rounds; round += 1) {
    for (const contender of inOrderOf(round, contenders)) {
      const rates = await write(`round ${round + 1}/${rounds}`, contender, turn);
      taken.get(contender)?.push(rates);
    }
  }
  return contenders.map((contender) => ({ contender: contender.id, rounds: taken.get(contender) ?? [] }));
}
