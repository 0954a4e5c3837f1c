import type { Dice } from '../dice.ts';
import type { Disk } from '../disk.ts';
import type { Life } from '../life.ts';
import { NO_FAULTS } from '../options.ts';
import { SimulatedStore } from '../store.ts';
import type { Timeline } from '../timeline.ts';
import type { World } from '../world.ts';

/** The process that has a store open. */
export interface StoreProcess {
  readonly timeline: Timeline;
  readonly dice: Dice;
  readonly isAlive: boolean;
  /** Runs code in the process, unless it has ended. */
  enter(run: () => void): void;
}

/** With this much jitter a commit takes up to 5 ms. */
const JITTER_MS = 45;

/**
 * Opens a simulated store outside of a `World`, in a new incarnation. No checker watches it, and no commit fails.
 * @param wayMs returns the time to its peers. Its pages grow with that, or nobody could read them as fast as they are written.
 */
export function openUnchecked(disk: Disk, process: StoreProcess, wayMs = () => 0): SimulatedStore {
  const { timeline, dice } = process;
  const nothing = () => undefined;
  const life = {
    get isAlive() {
      return process.isAlive;
    },
    isTurnOn: () => process.isAlive,
    reach: nothing,
    plan: (delayMs: number, run: () => void) => timeline.plan(delayMs, () => process.enter(run)),
    votes: { onCommit: nothing, onSaved: nothing, onNoted: nothing, onEntered: nothing },
  };
  const world = {
    timeline,
    conduct: { onLoad: () => nothing, onSaved: nothing, onPeerSaved: nothing },
    faults: NO_FAULTS,
    tampering: {},
    get options() {
      return { jitterMs: JITTER_MS, wayMs: [wayMs(), wayMs()] };
    },
    trace: { note: nothing },
    count: nothing,
    onPeerSaved: nothing,
  };
  disk.incarnation += 1;
  return new SimulatedStore(world as unknown as World, life as unknown as Life, disk, dice.fork());
}
