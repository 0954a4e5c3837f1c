import { drawUnaimed, withoutRetirement } from '../options.ts';
import { play } from '../scene.ts';
import { type Run, type Scope, simulate } from '../simulate.ts';
import type { SeededBug } from '../world.ts';
import type { Control } from './control.ts';

/** Members that are near each other wait for each other more often, and so get into each other's way. */
const NEAR = { isFar: () => false };

/** One run with a seeded bug. */
export interface Attempt {
  readonly run: Run;
  /** The same run without the mistake; undefined if no checker objected to the mistake. */
  readonly honest: Run | undefined;
  /** Whether a checker objected with the mistake, and none without it. */
  readonly isCaught: boolean;
}

/** Runs the members with a seeded bug: through its scenario, or else under the random faults of a seed. */
export async function attempt(control: Control, seed: number): Promise<Attempt> {
  const run = await runOf(control, seed, control, { stopsAtViolation: true });
  if (run.violations.length === 0) return { run, honest: undefined, isCaught: false };
  // Beside a broken rule, the tampering is only the fault that shows it.
  const { rules, tampering } = control;
  const fault = rules === undefined || tampering === undefined ? {} : { tampering };
  const scope = run.phases === 1 ? { phases: 1, faultyMs: run.virtualMs } : { phases: run.phases };
  const honest = await runOf(control, seed, fault, scope);
  return { run, honest, isCaught: honest.violations.length === 0 };
}

function runOf({ scenario, world, faults }: Control, seed: number, mistake: SeededBug, scope: Scope): Promise<Run> {
  const near = { ...mistake, rules: { ...NEAR, ...mistake.rules } };
  if (scenario !== undefined) return play(scenario, { ...world, seed }, near);
  const drawn = withoutRetirement(drawUnaimed(seed));
  return simulate({ ...drawn, listers: 0, ...world, faults: { ...drawn.faults, ...faults } }, near, undefined, scope);
}
