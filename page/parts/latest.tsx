import { type Request, requestsIn } from '../drawing/requests.ts';
import type { Player } from '../playing/player.ts';
import { RequestLine } from './request-line.tsx';

const SHOWN_MAX = 4;

/** Lists what clients asked last, as soon as it is known. The picture tells the same much slower. */
export function Latest({ player }: { readonly player: Player }) {
  const requests = requestsIn(player.history.value, SHOWN_MAX);
  if (requests.length === 0) return null;
  return (
    <section class="latest" aria-labelledby="latest-title">
      <h2 id="latest-title">Latest requests</h2>
      <ol>
        {requests.map((request) => (
          <li key={request.id}>
            <button type="button" title="Show it from its beginning" onClick={() => show(player, request)}>
              <span class="what">
                {request.operation} {request.register}
              </span>{' '}
              <RequestLine request={request} player={player} />
            </button>
          </li>
        ))}
      </ol>
    </section>
  );
}

function show(player: Player, request: Request): void {
  player.replay(request);
  // On a phone the picture is above the list, out of sight.
  document.querySelector('.verdict')?.scrollIntoView({ block: 'nearest' });
}
