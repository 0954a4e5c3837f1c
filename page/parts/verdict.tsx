import { pigmentsOf } from '../drawing/pigments.ts';
import { verdictOf } from '../drawing/wording.ts';
import type { Player } from '../playing/player.ts';

/** Names the register that the picture is about, and says how far it has come. */
export function Verdict({ player }: { readonly player: Player }) {
  const frame = player.frame.value;
  const register = player.register.value;
  const { value, text } = verdictOf(frame, register);
  const behind = player.secondsBehind.value;
  const pigment = pigmentsOf(player.history.value, register).get(value ?? '') ?? 0;
  const isPinned = player.pinned.value !== undefined;
  const pin = () => {
    player.pinned.value = isPinned ? undefined : register;
  };
  return (
    <div class="verdict">
      <h2>
        <span class="caption">Register</span> {register ?? 'none yet'}
      </h2>
      {register !== undefined && (
        <button
          type="button"
          class="icon pin"
          aria-label="Only this register"
          title="Only this register"
          aria-pressed={isPinned}
          onClick={pin}
        >
          <svg viewBox="0 0 16 16" aria-hidden="true">
            <path d="M5 2h6l-1 5 2 2H4l2-2zM8 9v5" />
          </svg>
        </button>
      )}
      <p class={frame.violation ? 'violated' : ''}>
        {value !== undefined && <strong class={`pigment-${pigment}`}>{value || '(empty)'}</strong>} {text}
      </p>
      {behind > 0 && <span class="behind">A replay, {behind} s behind the cluster</span>}
    </div>
  );
}
