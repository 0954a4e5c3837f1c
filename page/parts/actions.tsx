import { useState } from 'preact/hooks';
import type { DrawnMember } from '../drawing/frame.ts';
import type { Player } from '../playing/player.ts';
import { SEAT } from '../simulated/scenario.ts';
import type { Action } from '../source.ts';
import { view } from './view.ts';

/** Does an action, and says what came of it. */
async function act(player: Player, action: Action): Promise<void> {
  // A cluster acts in the present, and the reader wants to see it from its beginning.
  if (player.isLive) player.follow();
  try {
    await player.source.act(action, player.atMs.value);
    view.notice.value = player.isLive ? undefined : 'The past is as it was. From here on it is another run.';
    player.isPlaying.value = true;
  } catch (error) {
    view.notice.value = error instanceof Error ? error.message : String(error);
  }
}

/** Buttons for what can be done to a member, or to the whole cluster if there is no target. */
export function Actions({ player, target }: { readonly player: Player; readonly target?: string }) {
  return <Buttons player={player} isShown={(action) => action.type !== 'write' && action.target === target} />;
}

/** Shows how to kill a member. The details of a selected member have these buttons themselves. */
export function KillButtons({ player }: { readonly player: Player }) {
  if (view.selected.value?.type === 'member') return null;
  if (player.source.actions.length === 0) {
    return <p class="empty">This page only watches. To see a failover, kill the process of a member.</p>;
  }
  return (
    <section class="kill" aria-label="Kill a member">
      <Buttons player={player} isShown={({ type }) => type === 'kill' || type === 'restart'} />
      <p class="empty">Click a member to pause it, or to cut it off.</p>
    </section>
  );
}

function Buttons({ player, isShown }: { readonly player: Player; readonly isShown: (action: Action) => boolean }) {
  const { members, cut } = player.frame.value;
  const offered = player.source.actions.filter(isShown).filter((action) => {
    const member = members.find(({ id }) => id === action.target);
    const isCut = cut?.some((group) => group.length === 1 && group[0] === action.target) ?? false;
    return makesSense(action, member, isCut, cut !== undefined);
  });
  if (offered.length === 0) return null;
  return (
    <div class="actions">
      {offered.map((action) => (
        <button key={action.label} type="button" data-action={action.type} onClick={() => void act(player, action)}>
          {action.label}
        </button>
      ))}
    </div>
  );
}

function makesSense({ type }: Action, member: DrawnMember | undefined, isCut: boolean, isAnyCut: boolean): boolean {
  const isDown = member?.stage === 'down' || member?.stage === 'failed';
  switch (type) {
    case 'restart':
    case 'wipe':
      return isDown;
    case 'resume':
      return member?.stage === 'paused';
    case 'kill':
      return !isDown;
    case 'pause':
      return !isDown && member?.stage !== 'paused';
    case 'cut':
      return !isDown && !isCut;
    case 'heal':
      return member === undefined ? isAnyCut : isCut;
    default:
      return true;
  }
}

/**
 * Picks a seat that is probably free, behind the rows that the manual uses. A write to a decided register loses at once,
 * so the members would exchange no message for the page to show.
 */
function freeSeat(): string {
  const below = (count: number) => Math.floor(Math.random() * count);
  return `seats.${20 + below(80)}${'ABCDEFGHJK'[below(10)]}`;
}

/** Lets the reader write a register, if the source can. */
export function WriteForm({ player }: { readonly player: Player }) {
  const [register, setRegister] = useState(player.isLive ? freeSeat : SEAT);
  const [value, setValue] = useState('alice');
  const action = player.source.actions.find(({ type }) => type === 'write');
  if (action === undefined) return null;
  const write = (event: Event) => {
    event.preventDefault();
    void act(player, { ...action, register, value });
  };
  return (
    <form class="write" onSubmit={write}>
      <input aria-label="Register" value={register} onInput={(event) => setRegister(event.currentTarget.value)} />
      <input aria-label="Value" value={value} onInput={(event) => setValue(event.currentTarget.value)} />
      <button type="submit">{action.label}</button>
    </form>
  );
}
