import { type Player, SLOWDOWN_MAX } from '../playing/player.ts';
import { Scrubber } from './scrubber.tsx';

/** The controls of time. */
export function Transport({ player }: { readonly player: Player }) {
  const { isPlaying, isFollowing, slowdown, atMs, spans, register } = player;
  const from = spans.value.find((span) => span.register === register.value)?.fromMs;
  const sinceMs = from === undefined ? undefined : atMs.value - from;
  const isLive = isFollowing.value && isPlaying.value && player.secondsBehind.value === 0;
  const setSlowdown = (event: { currentTarget: HTMLInputElement }) => {
    slowdown.value = Math.round(10 ** Number(event.currentTarget.value));
  };
  return (
    <div class="transport">
      <Scrubber player={player} />
      <div class="controls">
        <button type="button" class="icon" aria-label="Back one event" onClick={() => player.step(-1)}>
          <svg viewBox="0 0 16 16" aria-hidden="true">
            <path d="M12 3v10L5 8zM3.500 3v10" />
          </svg>
        </button>
        <button
          type="button"
          class="icon play"
          aria-label={isPlaying.value ? 'Pause' : 'Play'}
          onClick={() => player.toggle()}
        >
          <svg viewBox="0 0 16 16" aria-hidden="true">
            <path d={isPlaying.value ? 'M4 3h2.600v10H4zM9.400 3H12v10H9.400z' : 'M4 2.500v11L13 8z'} />
          </svg>
        </button>
        <button type="button" class="icon" aria-label="On one event" onClick={() => player.step(1)}>
          <svg viewBox="0 0 16 16" aria-hidden="true">
            <path d="M4 3v10l7-5zM12.500 3v10" />
          </svg>
        </button>
        <output class="clock">{sinceMs === undefined ? '–' : durationText(sinceMs)}</output>
        <label class="speed">
          <span>{slowdown.value === 1 ? 'as fast as life' : `${slowdown.value.toLocaleString('en')} × slower`}</span>
          <input
            type="range"
            aria-label="Slow motion"
            aria-valuetext={`${slowdown.value} times slower than life`}
            min={0}
            max={Math.log10(SLOWDOWN_MAX)}
            step={0.1}
            value={Math.log10(slowdown.value)}
            onInput={setSlowdown}
          />
        </label>
        {player.isLive && player.lostSince.value === undefined && (
          <button type="button" class="live" aria-pressed={isLive} onClick={() => player.follow()}>
            {isLive ? '● Live' : '○ Go live'}
          </button>
        )}
      </div>
    </div>
  );
}

function durationText(ms: number): string {
  if (Math.abs(ms) < 100) return `${ms.toFixed(2)} ms`;
  return Math.abs(ms) < 10_000 ? `${ms.toFixed(0)} ms` : `${(ms / 1_000).toFixed(0)} s`;
}
