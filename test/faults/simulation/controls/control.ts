import type { Faults, Options } from '../options.ts';
import type { Scenario } from '../scene.ts';
import type { SeededBug } from '../world.ts';

/** One rule broken on purpose: a checker that does not notice it checks nothing. */
export interface Control extends SeededBug {
  readonly name: string;
  /**
   * A script that shows the mistake: `scene.ts` says how to write one. A mistake may do without only if most seeds catch
   * it, which `npm run simulate -- --controls <part of the name>` counts.
   */
  readonly scenario?: Scenario;
  /** Without a scenario, the random faults that show it. The seed draws the others. */
  readonly faults?: Partial<Faults>;
  /** Other options that it needs, with or without a scenario. */
  readonly world?: Partial<Options>;
}

/** Many at one register, and messages that overtake each other: what it takes for rounds to run into each other. */
export const CROWDED: Partial<Options> = {
  members: 3,
  clients: 10,
  operations: 400,
  registers: 60,
  hotRegisters: 1,
  jitterMs: 30,
  wayMs: [0, 0],
  lateMaxMs: 600,
};

/** Writes that go to any member, so that the home's fast accepts and the rounds of others run into each other. */
export const SCATTERED: Partial<Faults> = { straysShare: 1 };

/** Members that stay up: what keeps them from getting anywhere is the network alone. */
export const CALM: Partial<Faults> = {
  crashMeanMs: 0,
  crashAllMeanMs: 0,
  pauseMeanMs: 0,
  partitionMeanMs: 0,
  homeAwayMeanMs: 0,
  leadershipSilenceMeanMs: 0,
  deafHomeMeanMs: 0,
};
