import { type ComponentChildren, render } from 'preact';
import { refusalOfToken } from './live/access.ts';
import { loadEarlier } from './live/earlier.ts';
import { openLive } from './live/live-source.ts';
import { App } from './parts/app.tsx';
import { followMedia, view } from './parts/view.ts';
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
else if (run !== undefined) await showScenario(run);
else await showCluster();

function show(player: Player, guide?: ComponentChildren): void {
  render(<App player={player} guide={guide} />, document.body);
}

function showRecording(lines: string): void {
  const source = recordedSource(lines);
  show(new ReadingPlayer(source), <Report source={source} />);
}

async function showScenario(scenario: ScenarioRun): Promise<void> {
  const player = new ReadingPlayer(await SimulatedSource.open(scenario));
  show(player, <Guide player={player} run={scenario} />);
}

/** Shows the cluster that serves this page. A page from a file, or from a host of plain files, has none. */
async function showCluster(): Promise<void> {
  if (location.protocol !== 'file:') {
    await loadEarlier();
    const source = await openLive().catch(() => undefined);
    if (source !== undefined) return show(new Player(source));
    const refusal = await refusalOfToken();
    // A simulated cluster could be taken for the real one.
    if (refusal !== undefined)
      return render(
        <main>
          <p role="alert">{refusal}</p>
        </main>,
        document.body,
      );
  }
  view.notice.value = 'No cluster serves this page, so it runs one by itself.';
  await showScenario(FIRST_RUN);
}
