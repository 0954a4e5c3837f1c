import { pigmentsOf } from '../drawing/pigments.ts';
import type { Request } from '../drawing/requests.ts';
import type { Player } from '../playing/player.ts';

/** Shows the value that a request carried, its outcome, and then the value of the register unless it won. */
export function RequestLine({ request, player }: { readonly request: Request; readonly player: Player }) {
  const { register, value, outcome, answer } = request;
  const pigments = pigmentsOf(player.history.value, register);
  const shown = (text: string) => <b class={`value pigment-${pigments.get(text) ?? 0}`}>{text || '(empty)'}</b>;
  return (
    <>
      {value !== undefined && shown(value)} <span class={`outcome ${outcome ?? 'open'}`}>{outcome ?? 'waits…'}</span>{' '}
      {answer !== undefined && outcome !== 'won' && (
        <span class="has">
          {outcome === 'lost' ? 'to ' : ''}
          {shown(answer)}
        </span>
      )}
    </>
  );
}
