import type { Player } from '../playing/player.ts';
import type { RecordedEvent } from '../recording.ts';

/** How finely the track is painted. */
const CELLS = 480;
const STEPS = 10_000;

type Mark = 'write' | 'chosen' | 'charge' | 'down' | 'violated';
/** Later ones are painted over earlier ones. */
const MARKS: readonly Mark[] = ['write', 'chosen', 'charge', 'down', 'violated'];
const MEANINGS: Readonly<Record<Mark, string>> = {
  write: 'a request',
  chosen: 'decided',
  charge: 'a member takes the writes',
  down: 'a member fails',
  violated: 'a guarantee breaks',
};
const HEIGHTS: Readonly<Record<Mark, string>> = {
  write: 'v5',
  chosen: 'v11',
  charge: 'v16',
  down: 'v24',
  violated: 'v24',
};

/** A slider over the whole recording, painted with what happened. */
export function Scrubber({ player }: { readonly player: Player }) {
  const { scale, atMs, history } = player;
  const place = scale.value.placeOf(atMs.value);
  const marks = marksOf(history.value.events, (at) => scale.value.placeOf(at));
  const seek = (event: { currentTarget: HTMLInputElement }) => {
    player.seek(scale.value.momentAt(Number(event.currentTarget.value) / STEPS));
  };
  return (
    <>
      <div class="scrubber">
        <svg viewBox={`0 0 ${CELLS} 24`} preserveAspectRatio="none" aria-hidden="true">
          <rect class="past" width={place * CELLS} height={24} />
          {MARKS.map((mark) => (
            <path key={mark} class={`mark ${mark}`} d={marks.get(mark) ?? ''} />
          ))}
        </svg>
        <input
          type="range"
          aria-label="Moment of the recording"
          aria-valuetext={`${((atMs.value - history.value.startMs) / 1_000).toFixed(3)} seconds`}
          min={0}
          max={STEPS}
          value={Math.round(place * STEPS)}
          onInput={seek}
        />
      </div>
      <ul class="legend" aria-label="The marks of the timeline">
        {MARKS.filter((mark) => marks.has(mark)).map((mark) => (
          <li key={mark}>
            <svg viewBox="0 0 6 24" aria-hidden="true">
              <path class={`mark ${mark}`} d={`M3 0${HEIGHTS[mark]}`} />
            </svg>
            {MEANINGS[mark]}
          </li>
        ))}
      </ul>
    </>
  );
}

/** Draws a line for each event that counts. A mark's height tells it apart as its colour does. */
function marksOf(events: readonly RecordedEvent[], placeOf: (atMs: number) => number): Map<Mark, string> {
  const cells = new Map<Mark, Set<number>>();
  for (const event of events) {
    const mark = markOf(event);
    if (mark === undefined) continue;
    const cell = Math.round(placeOf(event.atMs) * (CELLS - 1)) + 0.5;
    cells.set(mark, (cells.get(mark) ?? new Set()).add(cell));
  }
  const draw = (mark: Mark, at: Set<number>) => [...at].map((cell) => `M${cell} 0${HEIGHTS[mark]}`).join('');
  return new Map(Array.from(cells, ([mark, at]) => [mark, draw(mark, at)]));
}

function markOf(event: RecordedEvent): Mark | undefined {
  switch (event.type) {
    case 'called':
      return 'write';
    case 'chosen':
    case 'violated':
      return event.type;
    case 'charge':
      return event.takesWrites ? 'charge' : undefined;
    case 'state':
      return ['down', 'failed', 'paused', 'silent'].includes(event.state) ? 'down' : undefined;
    case 'cut':
      return 'down';
    default:
      return undefined;
  }
}
