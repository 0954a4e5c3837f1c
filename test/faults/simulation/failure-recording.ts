import { writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { RunRecorder } from '../../../page/simulated/recorder.ts';
import { buildPage } from '../../../scripts/build-page.ts';
import { type RecordedEvent, type RecordingHeader, trimmed } from '../../../src/common/formats/recording.ts';
import type { Violation } from './history/history.ts';
import { type Run, simulate } from './simulate.ts';
import type { SeededBug } from './world.ts';

/** More than anybody looks at; some registers are fought over for a minute. */
const EVENTS_MAX = 5_000;

/**
 * Records a failed run, and writes a page that shows it.
 * @returns the path of an HTML file that needs nothing else.
 */
export async function writeFailure(run: Run, mistake?: SeededBug): Promise<string> {
  const [recording, page] = await Promise.all([recordFailure(run, mistake), buildPage()]);
  // The end of a script must not act as leader one.
  const lines = recording.replaceAll('<', '\\u003c');
  const file = join(tmpdir(), `stele-simulation-${run.options.seed}.html`);
  const script = `<script type="application/json" id="recording">${lines}</script>`;
  await writeFile(
    file,
    page.replace('</head>', () => `${script}</head>`),
  );
  return file;
}

/**
 * Runs a failed run again, and records what led to its first violation: all of the register concerned, and what happened to the
 * members meanwhile.
 * @returns JSON lines.
 */
async function recordFailure({ options, violations }: Run, mistake: SeededBug = {}): Promise<string> {
  const [first] = violations;
  if (first === undefined) throw new Error('This run has not failed: there is nothing to record.');
  const events: RecordedEvent[] = [];
  await simulate(options, mistake, ({ timeline, votes }) => {
    const onEvent = (event: RecordedEvent) => events.push(event);
    return new RunRecorder({ votes, now: () => timeline.nowMs, onEvent });
  });
  const end = events.findIndex((event) => event.type === 'violated' && event.property === first.property);
  const kept = about(first, events.slice(0, end + 1));
  const begin = first.register === null ? 0 : kept.findIndex((event) => registerOf(event) === first.register);
  const header: RecordingHeader = {
    format: 'stele-recording',
    version: 1,
    source: 'simulated',
    members: Array.from({ length: options.members }, (_, index) => `n${index + 1}`),
    notes: [`A check of the simulation failed: ${first.property}.`, 'Other registers are left out.'],
    seed: options.seed,
  };
  return [header, ...trimmed(kept, Math.min(EVENTS_MAX, kept.length - begin))]
    .map((line) => `${JSON.stringify(line)}\n`)
    .join('');
}

/** Leaves out other registers than the one that a violation is about; none if it is about none. */
function about({ register }: Violation, events: readonly RecordedEvent[]): RecordedEvent[] {
  if (register === null) return [...events];
  const isOther = (name: string | undefined) => name !== undefined && name !== register;
  const left = new Set<string>();
  const kept: RecordedEvent[] = [];
  for (const event of events) {
    if (isOther(registerOf(event))) {
      if ('id' in event) left.add(event.id);
    } else if (event.type === 'saved') {
      const registers = event.registers.filter((one) => one.register === register);
      if (registers.length > 0) kept.push({ ...event, registers });
    } else if (!('id' in event) || !left.has(event.id)) {
      kept.push(event);
    }
  }
  return kept;
}

/** The register that an event names, if it is about one. */
function registerOf(event: RecordedEvent): string | undefined {
  if (event.type === 'sent') return event.message.register;
  return 'register' in event ? event.register : undefined;
}
