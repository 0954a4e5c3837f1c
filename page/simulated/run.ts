import { checkHistory } from '../../test/faults/simulation/history/check.ts';
import type { Call } from '../../test/faults/simulation/history/history.ts';
import { Timeline } from '../../test/faults/simulation/timeline.ts';
import type { NewWitness } from '../../test/faults/simulation/witness.ts';
import type { RecordedEvent, Recording } from '../recording.ts';
import { MISTAKES, type PlantedMistake } from './mistakes.ts';
import { RunRecorder } from './recorder.ts';
import type { Scenario } from './scenario.ts';
import { SCENARIOS } from './scenarios.ts';
import { Stage } from './stage.ts';
import type { Cue, StageAction, TimedStageAction } from './steps.ts';

export interface ScenarioRun {
  /** The id of one of `SCENARIOS`. */
  readonly scenario: string;
  readonly seed: number;
  /** The id of one of `MISTAKES`; the shipped rules unless given. */
  readonly mistake?: string | undefined;
  /** What a reader did in addition. Up to the first of them the run is the same as without. */
  readonly actions?: readonly TimedStageAction[];
}

const NOTHING_HELD = { promised: null, accepted: null, decided: false } as const;

const FORKED = 'You have changed the story here. The members go on by their rules, and “What happens” tells the rest.';

/** A run goes on for so long after the last thing that a reader did. */
const AFTER_ACTION_MS = 3_000;

/**
 * Runs the shipped members through a scenario, and records everything. Equal arguments give equal recordings.
 * @throws Error if there is no such scenario or mistake.
 */
export async function runScenario(run: ScenarioRun): Promise<Recording> {
  const scenario = find(SCENARIOS, run.scenario, 'scenario');
  const mistake = run.mistake === undefined ? undefined : find(MISTAKES, run.mistake, 'mistake');
  const play = new Play(scenario, run.seed, mistake);
  const events = await play.run(run.actions ?? []);
  return {
    header: {
      format: 'stele-recording',
      version: 1,
      source: 'simulated',
      members: play.members,
      notes: mistake === undefined ? [] : [`One rule is wrong on purpose: ${mistake.title}.`],
      seed: run.seed,
      scenario: run.scenario,
      ...(run.mistake === undefined ? {} : { mistake: run.mistake }),
    },
    events,
  };
}

/** One run of one scenario. */
class Play {
  readonly members: readonly string[];
  readonly #scenario: Scenario;
  readonly #mistake: PlantedMistake | undefined;
  readonly #timeline = new Timeline();
  readonly #stage: Stage;
  readonly #events: RecordedEvent[] = [];
  /** What happens at the first event that each of these cues tells. */
  readonly #waiting = new Map<Cue, () => void>();
  /** The messages that were sent since the recording began. */
  readonly #sent = new Set<string>();
  #startMs = Number.POSITIVE_INFINITY;
  /** Whether a reader has done something. */
  #isForked = false;
  #answered = 0;

  constructor(scenario: Scenario, seed: number, mistake: PlantedMistake | undefined) {
    this.#scenario = scenario;
    this.#mistake = mistake;
    const onEvent = (event: RecordedEvent) => this.#onEvent(event);
    const newWitness: NewWitness = ({ votes }) => new RunRecorder({ votes, now: () => this.#nowMs, onEvent });
    this.#stage = new Stage(seed, this.#timeline, mistake ?? {}, newWitness);
    this.members = this.#stage.members;
  }

  async run(actions: readonly TimedStageAction[]): Promise<readonly RecordedEvent[]> {
    await this.#stage.start();
    this.#startMs = this.#timeline.nowMs;
    for (const member of this.members) this.#events.push({ atMs: 0, type: 'state', member, state: 'serving' });
    this.#events.push({ atMs: 0, type: 'charge', member: this.members[0] as string, takesWrites: true });
    const [situation] = this.#scenario.sentences;
    // What follows it is true of the shipped rules only.
    const sentences = this.#mistake === undefined ? this.#scenario.sentences : [situation];
    sentences.forEach(({ text, once }, index) => {
      const explain = () => this.#explain(index + 1, text);
      if (once === undefined) explain();
      else this.#waiting.set(once, explain);
    });
    for (const step of this.#scenario.steps) {
      const plan = () => void this.#timeline.plan(step.atMs, () => this.#do(step));
      if (step.once === undefined) plan();
      else this.#waiting.set(step.once, plan);
    }
    for (const action of actions) this.#timeline.plan(action.atMs, () => this.#fork(action));
    const lastMs = Math.max(this.#scenario.durationMs, ...actions.map(({ atMs }) => atMs + AFTER_ACTION_MS));
    await this.#timeline.pass(this.#startMs + lastMs, () => this.#isBroken());
    return this.#events;
  }

  get #nowMs(): number {
    return this.#timeline.nowMs - this.#startMs;
  }

  #fork(action: StageAction): void {
    this.#explain(this.#events.filter(({ type }) => type === 'explained').length + 1, FORKED);
    this.#isForked = true;
    this.#do(action);
  }

  #do(action: StageAction): void {
    this.#stage.do(action);
    if (action.type !== 'wipe') return;
    const { member } = action;
    const held = this.#events.flatMap((event) =>
      event.type === 'saved' && event.member === member ? event.registers.map(({ register }) => register) : [],
    );
    const registers = [...new Set(held)].map((register) => ({ register, ...NOTHING_HELD }));
    this.#events.push({ atMs: this.#nowMs, type: 'saved', member, registers });
  }

  #onEvent(event: RecordedEvent): void {
    if (event.atMs < 0) return;
    if (event.type === 'sent') this.#sent.add(event.id);
    if ((event.type === 'received' || event.type === 'lost') && !this.#sent.has(event.id)) return;
    // With a mistake inner rules break at once; what counts is when a client can tell.
    if (event.type === 'violated' && this.#mistake !== undefined) return;
    this.#events.push(event);
    for (const [cue, begin] of this.#waiting) {
      if (!cue(event, this.#events)) continue;
      this.#waiting.delete(cue);
      begin();
    }
  }

  /** Judges what the clients were told, whenever one more of them has an answer. */
  #isBroken(): boolean {
    const { calls } = this.#stage;
    const answered = calls.filter(({ returnedAt }) => returnedAt !== undefined);
    if (answered.length === this.#answered) return false;
    this.#answered = answered.length;
    const [violation] = checkHistory({ calls, publications: [] });
    if (violation === undefined) return false;
    const { property, register } = violation;
    const detail = answered
      .filter((call) => call.register === register)
      .map(tell)
      .join('. ');
    this.#events.push({ atMs: this.#nowMs, type: 'violated', property, detail, ...(register ? { register } : {}) });
    if (this.#mistake !== undefined) this.#explain(2, this.#mistake.lesson);
    return true;
  }

  /** What a scenario tells is true of its own course only. */
  #explain(step: number, text: string): void {
    if (this.#isForked) return;
    this.#events.push({ atMs: this.#nowMs, type: 'explained', step, text });
  }
}

function tell({ kind, client, outcome, seen }: Call): string {
  const value = seen === undefined ? '' : `: “${seen.value}”`;
  return `${client} ${kind === 'write' ? 'wrote' : 'read'}, and was told “${outcome}”${value}`;
}

function find<Item extends { readonly id: string }>(items: readonly Item[], id: string, what: string): Item {
  const item = items.find((one) => one.id === id);
  if (item !== undefined) return item;
  throw new Error(`There is no ${what} ${id}. There are: ${items.map((one) => one.id).join(', ')}.`);
}
