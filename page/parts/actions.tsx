import type { DrawnMember } from '../drawing/frame.ts';
import type { Player } from '../playing/player.ts';
import type { Action } from '../source.ts';
import { act } from './act.ts';

type Offer = readonly [type: Action['type'], label: string];

/** Three buttons for each member. Each keeps its place when it turns into its opposite, and so keeps the focus. */
export function Actions({ player }: { readonly player: Player }) {
  const { actions } = player.source;
  if (actions.length === 0) {
    return player.isLive ? (
      <p class="empty">This page only watches. To see a failover, kill the process of a member.</p>
    ) : null;
  }
  const isLost = player.lostSince.value !== undefined;
  return (
    <section class="actions" aria-label="Break the cluster">
      {player.present.value.members.map((member) => (
        <div key={member.id}>
          {offersFor(member)
            .filter(([type]) => actions.includes(type))
            .map(([type, label], place) => (
              <button
                key={place}
                type="button"
                data-action={type}
                disabled={isLost}
                onClick={() => void act(player, { type, target: member.id })}
              >
                {label}
              </button>
            ))}
        </div>
      ))}
    </section>
  );
}

function offersFor({ id, stage, isCutOff }: DrawnMember): Offer[] {
  const link: Offer = isCutOff ? ['heal', `Connect ${id}`] : ['cut', `Cut ${id} off`];
  if (stage === 'down' || stage === 'failed') return [['restart', `Start ${id}`], link, ['wipe', `Wipe ${id}’s disk`]];
  return [['kill', `Kill ${id}`], link, stage === 'paused' ? ['resume', `Resume ${id}`] : ['pause', `Pause ${id}`]];
}
