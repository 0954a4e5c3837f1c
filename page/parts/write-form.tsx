import { useRef, useState } from 'preact/hooks';
import { opIdOf } from '../live/operation-ids.ts';
import type { Player } from '../playing/player.ts';
import type { Action, Answer } from '../recording.ts';
import { SEAT } from '../simulated/scenario.ts';
import { act } from './act.ts';

/** The reader's last write or read of a running cluster. */
interface Asked {
  readonly action: Action;
  /** Absent while it waits. */
  readonly answer?: Answer;
}

/**
 * Picks a seat that is probably free, behind the rows that the manual uses. A write to a decided register loses at once,
 * so the members would exchange no message for the page to show.
 */
function freeSeat(): string {
  const below = (count: number) => Math.floor(Math.random() * count);
  return `seats.${20 + below(80)}${'ABCDEFGHJK'[below(10)]}`;
}

/** Lets the reader write and read a register, and settle a write whose outcome is unknown. */
export function WriteForm({ player }: { readonly player: Player }) {
  const [register, setRegister] = useState(player.isLive ? freeSeat : SEAT);
  const [value, setValue] = useState('alice');
  const [asked, setAsked] = useState<Asked | undefined>(undefined);
  const status = useRef<HTMLParagraphElement>(null);
  if (!player.source.actions.includes('write')) return null;
  const isLost = player.lostSince.value !== undefined;
  const ask = async (action: Action) => {
    if (player.isLive) setAsked({ action });
    const answer = await act(player, action);
    setAsked((last) => (last?.action === action ? answer && { action, answer } : last));
  };
  const write = (event: Event) => {
    event.preventDefault();
    void ask({ type: 'write', register, value, opId: opIdOf(register, value) });
  };
  const retry = ({ action }: Asked) => {
    // The button is about to go.
    status.current?.focus();
    void ask({ ...action });
  };
  return (
    <form class="write" onSubmit={write}>
      <label>
        Register <input value={register} onInput={(event) => setRegister(event.currentTarget.value)} />
      </label>
      <label>
        Value <input value={value} onInput={(event) => setValue(event.currentTarget.value)} />
      </label>
      <button type="submit" disabled={isLost}>
        Write
      </button>
      <button type="button" disabled={isLost} onClick={() => void ask({ type: 'read', register })}>
        Read
      </button>
      <p ref={status} class="answer" role="status" tabIndex={-1}>
        {asked && sentenceOf(asked)}
      </p>
      {asked?.answer?.outcome === 'unknown' && (
        <button type="button" class="retry" disabled={isLost} onClick={() => retry(asked)}>
          Retry to settle it
        </button>
      )}
    </form>
  );
}

function sentenceOf({ action: { type, register, opId }, answer }: Asked): string {
  switch (answer?.outcome) {
    case undefined:
      return `Your ${type} of ${register} waits for an answer…`;
    case 'won':
      return `Your write won: ${register} has “${answer.value}”.`;
    case 'lost':
      return `Your write lost: ${register} has “${answer.value}” from another write.`;
    case 'unknown':
      return `Your write of ${register} is unknown: no answer came in time, and it may still win. A retry is safe, because it has the same operation id, ${opId}, and so is the same write: it cannot lose to itself.`;
    case 'decided':
      return `Your read: ${register} has “${answer.value}”.`;
    case 'empty':
      return `Your read: ${register} is empty.`;
    case 'unavailable':
      return `Your read of ${register} is unavailable: no majority answered in time.`;
    case 'refused':
      return `Your ${type} was refused. ${answer.reason}`;
  }
}
