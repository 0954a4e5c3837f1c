import type { Player } from '../playing/player.ts';
import type { MemberCounts } from '../recording.ts';

const SECONDS = 60;
const [WIDTH, HEIGHT] = [240, 44];

const CHARTS = [
  { title: 'writes', of: sumOf('writesPerSecond') },
  { title: 'reads', of: sumOf('readsPerSecond') },
  { title: 'commits', of: sumOf('commitsPerSecond') },
] as const;

/** Charts the whole cluster, also what is not sampled. */
export function Numbers({ player }: { readonly player: Player }) {
  const counted = player.history.value.events.filter((event) => event.type === 'counted').slice(-SECONDS);
  if (counted.length === 0) return null;
  return (
    <section class="numbers" aria-label="The whole cluster in numbers">
      {CHARTS.map(({ title, of }) => {
        const values = counted.map(({ members }) => of(Object.values(members)));
        return (
          <figure key={title}>
            <figcaption>
              <strong>{Math.round(values.at(-1) ?? 0).toLocaleString('en')}</strong> {title}/s
            </figcaption>
            <svg
              viewBox={`0 0 ${WIDTH} ${HEIGHT}`}
              preserveAspectRatio="none"
              role="img"
              aria-label={`The ${title} per second in the last minute, at most ${Math.round(Math.max(...values))}`}
            >
              <path d={pathOf(values)} />
            </svg>
          </figure>
        );
      })}
      <p>The numbers count everything. The picture shows some registers, slowed down.</p>
    </section>
  );
}

function sumOf(name: `${'writes' | 'reads' | 'commits'}PerSecond`): (members: readonly MemberCounts[]) => number {
  return (members) => members.reduce((sum, counts) => sum + counts[name], 0);
}

function pathOf(values: readonly number[]): string {
  const most = Math.max(1, ...values);
  const x = (index: number) => WIDTH - ((values.length - 1 - index) * WIDTH) / (SECONDS - 1);
  return values
    .map(
      (value, index) =>
        `${index === 0 ? 'M' : 'L'}${x(index).toFixed(1)} ${(HEIGHT - 1 - (value / most) * (HEIGHT - 4)).toFixed(1)}`,
    )
    .join('');
}
