import { formatCall } from '../history/history.ts';
import { quietRuns } from './operations/quiet-runs.ts';
import { type ServiceRun, simulateService } from './run.ts';
import { SCENES } from './scenes.ts';
import { SERVICE_SEEDED_BUGS } from './seeded-bugs.ts';

/* The part of `npm run simulate` that runs the library. */

const VIOLATIONS_MAX = 5;

/** Describes the violations of a run, and how to repeat it. Yields nothing for a run without any. */
export function* explainService({ seed, world, violations }: ServiceRun, flag = '--service'): Generator<string> {
  const [first] = violations;
  if (first === undefined) return;
  for (const { property, register, detail } of violations.slice(0, VIOLATIONS_MAX)) {
    yield `seed ${seed}, with the library: ${property}${register === null ? '' : ` (${register})`}: ${detail}`;
  }
  for (const call of world.recorder.calls) if (call.register === first.register) yield `  ${formatCall(call)}`;
  const regions = world.regions === undefined ? '' : ' --regions';
  yield `To repeat it: npm run simulate -- ${flag}${regions} --seed ${seed} --runs 1 --trace`;
}

/** Counts the seeds that catch each seeded bug with `part` in its name. Returns whether all seeds caught all. */
export async function runServiceSeededBugs(part: string, firstSeed: number, runs: number): Promise<boolean> {
  const selected = SERVICE_SEEDED_BUGS.filter(({ name }) => name.includes(part));
  if (selected.length === 0) console.log(`No planted mistake has "${part}" in its name.`);
  let isEachCaught = selected.length > 0;
  for (const mistake of selected) {
    let caught = 0;
    for (let seed = firstSeed; seed < firstSeed + runs; seed += 1) {
      const { violations } = await simulateService(seed, { scene: SCENES[mistake.scene], tampering: mistake });
      if (violations.some(({ property }) => property === mistake.property)) caught += 1;
    }
    console.log(`caught in ${caught} of ${runs}: ${mistake.name} [${mistake.property}]`);
    isEachCaught &&= caught === runs;
  }
  return isEachCaught;
}

/** Runs seeds, prints their violations, and sums them up. */
export class ServiceRuns {
  #runs = 0;
  readonly failedSeeds: number[] = [];
  readonly #counts = new Map<string, number>();

  async run(seed: number, hasRegions: boolean, isTraced: boolean): Promise<void> {
    this.#add(await simulateService(seed, { hasRegions }), isTraced);
  }

  /** Runs a seed with each single fault whose name matches. */
  async runQuiet(seed: number, hasRegions: boolean, only: RegExp, isTraced: boolean): Promise<void> {
    for await (const run of quietRuns(seed, hasRegions, only)) {
      this.#add(run, isTraced && only.test(run.name), `--one-fault '${run.name}'`);
    }
  }

  #add(run: ServiceRun, isTraced: boolean, flag?: string): void {
    const { seed, world, violations } = run;
    const { calls, refusals, listings, retirements } = world.recorder;
    const trace = isTraced ? [...world.log, ...calls.map(formatCall)] : [];
    for (const line of [...trace, ...explainService(run, flag)]) console.log(line);
    this.#runs += 1;
    if (violations.length > 0) this.failedSeeds.push(seed);
    for (const { kind, outcome, isRetired } of calls)
      this.#count(`${kind}: ${outcome ?? 'not ended'}${isRetired ? ', retired' : ''}`, 1);
    for (const { outcome } of retirements) this.#count(`retire: ${outcome}`, 1);
    this.#count('write: refused by the library', refusals.length);
    this.#count('decision at a reader of the stream', world.readers?.received ?? 0);
    this.#count('complete list', listings.length);
    for (const [fault, times] of world.faults) this.#count(`fault: ${fault}`, times);
  }

  *text(): Generator<string> {
    if (this.#runs === 0) return;
    yield `${this.#runs} runs with the library and the service`;
    for (const [name, count] of [...this.#counts].sort()) yield `  ${name.padEnd(50)} ${String(count).padStart(9)}`;
  }

  #count(name: string, times: number): void {
    this.#counts.set(name, (this.#counts.get(name) ?? 0) + times);
  }
}
