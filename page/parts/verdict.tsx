import type { Frame } from '../drawing/frame.ts';
import { pigmentsOf } from '../drawing/pigments.ts';
import type { Player } from '../playing/player.ts';

/** Names the register that the picture is about, and says how far it has come. */
export function Verdict({ player }: { readonly player: Player }) {
  const frame = player.frame.value;
  const register = player.register.value;
  const { value, text } = verdictOf(frame, register, player.isLive);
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
    </div>
  );
}

function verdictOf(frame: Frame, register: string | undefined, isLive: boolean): { value?: string; text: string } {
  const { violation, chosen, members, calls } = frame;
  if (violation) return { text: `The promise is broken: ${violation.property}. ${violation.detail}` };
  if (register === undefined) return { text: isLive ? 'The next request is shown here.' : 'Nobody has written yet.' };
  // A running cluster may have chosen the value before the page was opened. Then only the answer to a client shows it.
  const known = chosen?.value ?? (isLive ? calls.find(({ answer }) => answer !== undefined)?.answer : undefined);
  if (known !== undefined) return { value: known, text: 'is chosen. No other value ever will be.' };
  const voters = members.filter(({ votes }) => votes);
  const needed = Math.floor(voters.length / 2) + 1;
  const votes = new Map<string, { value: string; ballot: string; count: number }>();
  for (const { held } of voters) {
    if (!held?.accepted) continue;
    const { value, ballot } = held.accepted;
    const key = JSON.stringify([ballot, value]);
    votes.set(key, { value, ballot, count: (votes.get(key)?.count ?? 0) + 1 });
  }
  const [first] = [...votes.values()].sort((a, b) => b.count - a.count);
  if (first === undefined) return { text: 'Nothing is accepted yet.' };
  const home = first.ballot === '0' ? ', the home among them' : '';
  return {
    value: first.value,
    text: `is accepted by ${first.count} of ${voters.length}. It is chosen with ${needed}${home}.`,
  };
}
