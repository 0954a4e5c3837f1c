/** Work in steps. Each yields its cost, as a number of registers that would take as long to read. */
export type Work<Result = void> = AsyncGenerator<number, Result>;

/** The writes that a store has had since the last step of a job began. */
export interface Writes {
  readonly commits: number;
  /** The number of new registers. */
  readonly registers: number;
  /** The rate of new registers over the last tenth of a second or so, because commits come in leaps. */
  readonly registersPerMs: number;
}

/** The claim of a job on the time of its store. */
export interface Claim {
  /** Returns whether these writes are a load that the job gives way to. */
  isLoad(writes: Writes): boolean;
  /** Its share of the time under load. With 0 it waits until the load ends. */
  readonly percentUnderLoad: number;
  /** Whether it must keep up with the writes, whatever its share. */
  readonly isBehind: boolean;
  /** The longest pause after a step, whatever its share. */
  readonly pauseMsMax?: number;
}

/** A kind of background work of a store. It comes in passes, which `Pace` runs. */
export interface Job extends Claim {
  /** Whether a pass is due. */
  readonly hasWork: boolean;
  /** The pause before a pass, so that it serves everything that arrives together. */
  readonly gatherMs: number;
  /** Whether it takes so little that the other jobs need not share the idle time with it. */
  readonly leavesIdleTime?: boolean;
  pass(): Work;
  /** Receives the error of a pass. No other pass follows. */
  onFailure(error: unknown): void;
}

/** Gives the same cost to all steps of some work. */
export async function* costing<Result>(cost: number, steps: AsyncGenerator<void, Result>): Work<Result> {
  for (let step = await steps.next(); ; step = await steps.next()) {
    if (step.done) return step.value;
    yield cost;
  }
}
