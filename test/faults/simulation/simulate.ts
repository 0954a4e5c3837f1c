import { audit, expectNoLag, expectRecovery } from './aftermath.ts';
import { Aim, type AnyPoint, type Points } from './aim.ts';
import { type Assembled, assemble } from './assemble.ts';
import { Client } from './client.ts';
import { Dice } from './dice.ts';
import { checkHistory } from './history/check.ts';
import type { Call, Listing, Violation } from './history/history.ts';
import { Leaders } from './leaders.ts';
import type { Life } from './life.ts';
import { Lister, PAGE_PAUSE_MAX_MS } from './lister.ts';
import { Nemesis } from './nemesis.ts';
import { Observer } from './observer.ts';
import { NO_FAULTS, type Options } from './options.ts';
import { Operator } from './retirement/operator.ts';
import { expectMovingMark } from './retirement/progress.ts';
import { Strangers } from './strangers.ts';
import { Timeline } from './timeline.ts';
import type { Trace } from './trace.ts';
import type { NewWitness } from './witness.ts';
import type { SeededBug } from './world.ts';

/** What came of one run. */
export interface Run {
  readonly options: Options;
  readonly violations: readonly Violation[];
  readonly trace: Trace;
  readonly calls: readonly Call[];
  /** How often each fault struck. */
  readonly faults: ReadonlyMap<string, number>;
  /** The number of phases that it went through. The first one has the faults, and the others check what they left. */
  readonly phases: number;
  readonly moments: number;
  readonly virtualMs: number;
  /** The named points that a random run has reached. */
  readonly points?: Points;
}

/** Shortens a run. */
export interface Scope {
  readonly stopsAtViolation?: boolean;
  /** The most phases to go through. */
  readonly phases?: number;
  /** The most time for the first phase. */
  readonly faultyMs?: number;
}

/** Faults go on for no longer than this; by then the clients are usually done. */
const FAULTY_MAX_MS = 60_000;

/** Runs a cluster through everything that its options bring, and checks all of it. Equal arguments give equal runs. */
export async function simulate(
  options: Options,
  mistake: SeededBug = {},
  newWitness?: NewWitness,
  scope: Scope = {},
): Promise<Run> {
  const dice = new Dice(options.seed ^ 0x57e1e);
  const timeline = new Timeline();
  const strikes = {
    onShortWay: (members: readonly string[]) => nemesis.onShortWay(members),
    withdrawCopies: () => nemesis.withdrawCopies(),
    onReached: (life: Life, point: AnyPoint) => aim.onReached(life, point),
  };
  const assembled = assemble({ options, mistake, timeline, dice, newWitness, nemesis: strikes });
  const { world, hosts, violations, calls, publications } = assembled;
  for (const host of hosts) timeline.plan(dice.between(0, 50), () => host.start());
  const nemesis = new Nemesis(world, dice.fork());
  nemesis.start();
  const aim = new Aim(world, new Dice(options.seed ^ 0xa14), nemesis.operator);
  const charges = new Leaders(world);
  const ofRetirement = new Dice(options.seed ^ 0x4e7);
  const operator = new Operator(world, ofRetirement.fork());
  operator.start();
  const takeOperation = registersOf(options, dice.fork(), operator);
  let working = options.clients;
  for (let index = 1; index <= options.clients; index += 1) {
    const client = new Client(world, `c${index}`, dice.fork());
    void client
      .work(() => (timeline.nowMs > FAULTY_MAX_MS ? undefined : takeOperation()))
      .then(() => {
        working -= 1;
      });
  }
  const listings: Listing[] = [];
  const ofLists = new Dice(options.seed ^ 0x115);
  for (let index = 1; index <= options.listers; index += 1) {
    const lister = new Lister(world, `l${index}`, ofLists.fork(), PAGE_PAUSE_MAX_MS);
    void lister.work(
      () => working === 0,
      (listing) => listings.push(listing),
    );
  }
  if (options.hasObserver) {
    void new Observer(assembled, new Dice(options.seed ^ 0x0b5e)).work(
      () => working === 0,
      (listing) => listings.push(listing),
    );
  }
  const strangers = new Strangers(world, dice.fork());
  strangers.start();
  const isOver = () => scope.stopsAtViolation === true && violations.length > 0;
  let recovered = false;
  const phases = [
    () => timeline.pass(scope.faultyMs ?? FAULTY_MAX_MS, () => working === 0 || isOver()),
    async () => {
      strangers.stop();
      aim.stop();
      nemesis.stop();
      operator.stop();
      world.faults = NO_FAULTS;
      recovered = await expectRecovery(assembled, charges, () => working);
    },
    async () => recovered && (await charges.drill()),
    async () => recovered && options.faults.retireMeanMs > 0 && (await expectMovingMark(world, ofRetirement)),
    async () => recovered && (await expectNoLag(assembled)),
    () => audit(assembled, dice),
  ].slice(0, scope.phases);
  let passed = 0;
  for (const phase of phases) {
    await phase();
    passed += 1;
    if (passed < phases.length && !scope.stopsAtViolation) continue;
    const retirements = world.rulesChecker.requests;
    for (const violation of checkHistory({ calls, publications, listings, retirements })) world.flag(violation);
    if (isOver()) break;
  }
  return { ...runOf(assembled, passed), points: aim.points };
}

/** Sums up a run that has ended. */
export function runOf({ world, violations, calls, struck }: Assembled, phases: number): Run {
  const { options, trace, timeline } = world;
  return {
    options,
    violations,
    trace,
    calls,
    faults: struck,
    phases,
    moments: timeline.moments,
    virtualMs: timeline.nowMs,
  };
}

/**
 * Which register the next operation is about: one of a few hot ones, that move on all at once, so that some are new to
 * everyone at the same time; or now and then one of the past.
 */
function registersOf(
  { operations, registers, hotRegisters }: Options,
  dice: Dice,
  operator: Operator,
): () => string | undefined {
  let taken = 0;
  return () => {
    if (taken >= operations) return undefined;
    const blocks = Math.ceil(registers / hotRegisters);
    const newest = Math.floor((taken / operations) * blocks) * hotRegisters;
    taken += 1;
    const index = dice.chance(0.15)
      ? dice.below(Math.min(registers, newest + 1))
      : Math.min(registers - 1, newest + dice.below(hotRegisters));
    return operator.nameOf(index);
  };
}
