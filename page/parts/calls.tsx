import type { Player } from '../playing/player.ts';
import { RequestLine } from './request-line.tsx';

const SHOWN_MAX = 4;

/** Lists what clients asked for the register, and how they were answered. */
export function Calls({ player }: { readonly player: Player }) {
  return (
    <ul class="calls" aria-label="What clients asked">
      {player.frame.value.calls.slice(-SHOWN_MAX).map((request) => (
        <li key={request.id}>
          {request.client} {request.operation}s <RequestLine request={request} player={player} />
        </li>
      ))}
    </ul>
  );
}
