import { type ComponentChildren, render } from 'preact';
import { asError } from '../src/common/thrown.ts';
import { refusalOfToken } from './live/access.ts';
import { loadEarlier } from './live/earlier.ts';
import { openLive } from './live/live-source.ts';
import { App } from './parts/app.tsx';
import { followMedia } from './parts/view.ts';
import { Player } from './playing/player.ts';
import { recordedSource } from './recorded/recorded-source.ts';
import { FIRST_RUN, runOf } from './simulated/address.ts';
import type { ScenarioRun } from './simulated/run.ts';
import { SimulatedSource } from './simulated/source.ts';
import { Guide } from './tour/guide.tsx';
import { ReadingPlayer } from './tour/reading-player.ts';
import { Report } from './tour/report.tsx';

followMedia();
// A browser does not load an address again that differs only in its token.
addEventListener('hashchange', () => location.reload());
const recording = document.getElementById('recording')?.textContent;
const run = runOf(location.search);
if (recording) showRecording(recording);
else if (run !== undefined)
  await showScenario(run).catch((error: unknown) => showScenario(FIRST_RUN, asError(error).message));
else await showCluster();

function show(player: Player, guide?: ComponentChildren): void {
  render(<App player={player} guide={guide} />, document.body);
}

function say(role: 'status' | 'alert', sentence: string): void {
  render(
    <main>
      <p role={role}>{sentence}</p>
    </main>,
    document.body,
  );
}

function showRecording(lines: string): void {
  const source = recordedSource(lines);
  show(new ReadingPlayer(source), <Report source={source} />);
}

async function showScenario(scenario: ScenarioRun, why?: string): Promise<void> {
  const player = new ReadingPlayer(await SimulatedSource.open(scenario));
  show(player, <Guide player={player} run={scenario} why={why} />);
}

/** Shows the cluster that serves this page. A page from a file, or from a host of plain files, has none. */
async function showCluster(): Promise<void> {
  if (location.protocol !== 'file:') {
    say('status', 'Asking the cluster for its registers…');
    await loadEarlier();
    const source = await openLive().catch(() => undefined);
    if (source !== undefined) return show(new Player(source));
    const refusal = await refusalOfToken();
    // A simulated cluster could be taken for the real one.
    if (refusal !== undefined) return say('alert', refusal);
  }
  await showScenario(FIRST_RUN, 'No cluster serves this page, so it runs one by itself.');
}
