import { problemWithName } from '../../src/common/contract/names.ts';
import type { RecordedEvent, RecordingHeader } from '../recording.ts';
import type { Action, Source } from '../source.ts';
import { runScenario, type ScenarioRun } from './run.ts';
import type { StageAction, TimedStageAction } from './steps.ts';

const READER = 'Your client';

/** A simulated run that the reader may change: whatever is done at some moment makes it another run from there on. */
export class SimulatedSource implements Source {
  readonly header: RecordingHeader;
  readonly actions = ['write', 'read', 'kill', 'restart', 'pause', 'resume', 'cut', 'heal', 'wipe'] as const;
  readonly #run: ScenarioRun;
  readonly #listeners = new Set<() => void>();
  #events: readonly RecordedEvent[];
  #actions: readonly TimedStageAction[] = [];

  private constructor(run: ScenarioRun, header: RecordingHeader, events: readonly RecordedEvent[]) {
    this.#run = run;
    this.header = header;
    this.#events = events;
  }

  static async open(run: ScenarioRun): Promise<SimulatedSource> {
    const { header, events } = await runScenario(run);
    return new SimulatedSource(run, header, events);
  }

  get events(): readonly RecordedEvent[] {
    return this.#events;
  }

  onMore(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  async act(action: Action, atMs: number): Promise<undefined> {
    const actions = [...this.#actions.filter((earlier) => earlier.atMs <= atMs), { ...actionOf(action), atMs }];
    const { events } = await runScenario({ ...this.#run, actions });
    this.#actions = actions;
    this.#events = events;
    for (const listener of this.#listeners) listener();
  }
}

/** @throws Error with a sentence for the reader. */
function actionOf({ type, target, register = '', value = '', opId }: Action): StageAction {
  if (type !== 'write' && type !== 'read') {
    if (target === undefined) throw new Error('Choose a member first. Nothing was done.');
    return { type, member: target };
  }
  const problem = problemWithName(register);
  if (problem !== undefined) throw new Error(problem);
  return type === 'read' ? { type, register, client: READER } : { type, register, value, opId, client: READER };
}
