import type { MemberState } from '../../../src/common/events.ts';
import type { Received } from '../../../src/common/ports.ts';
import type { Change } from '../../../src/protocol/register.ts';
import type { Call, Violation } from './history/history.ts';
import type { World } from './world.ts';

/** One message on its way to one member. */
export interface Passage {
  /** It is there. That may happen more than once. */
  onArrived(): void;
  onLost(): void;
}

/** Makes the witness of a run, who may look at its time and at what is really chosen. */
export type NewWitness = (world: Pick<World, 'timeline' | 'votes'>) => Witness;

/** Is told of everything that happens in a run, to record it. The run is the same with one as without. */
export interface Witness {
  onPosted(from: string, to: string, message: Received): Passage;
  /** A commit is on the disk. */
  onSaved(address: string, changes: readonly Change[]): void;
  /** A store was told that what it holds of a register is chosen. */
  onMarked(address: string, name: string): void;
  /** A store has entered an epoch. */
  onEntered(epoch: number, members: readonly string[]): void;
  /** `down`: its process has ended, whatever way. */
  onState(address: string, state: MemberState | 'down' | 'paused', reason?: string): void;
  onLeadership(address: string, takesWrites: boolean): void;
  /** Nothing gets from the first to the second any more, nor back unless `isOneWay`. */
  onCut(from: readonly string[], to: readonly string[], isOneWay: boolean): void;
  onHealed(): void;
  onCalled(call: Call): void;
  /** Its client has an answer, or has given up. */
  onReturned(call: Call): void;
  onViolated(violation: Violation): void;
}
