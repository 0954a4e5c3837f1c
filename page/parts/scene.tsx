import { arcBetween, geometryOf } from '../drawing/geometry.ts';
import { pigmentsOf } from '../drawing/pigments.ts';
import type { Player } from '../playing/player.ts';
import { Stone } from './stone.tsx';
import { isAnswer, Token } from './token.tsx';
import { view } from './view.ts';

/** Draws the members and their messages at the moment that is shown. */
export function Scene({ player }: { readonly player: Player }) {
  const { members, flights } = player.frame.value;
  const register = player.register.value;
  const geometry = geometryOf(members.length, view.isNarrow.value);
  const pigments = pigmentsOf(player.history.value, register);
  const places = new Map(members.map(({ id }, place) => [id, place]));
  const { width, height, groundY } = geometry;
  return (
    // biome-ignore lint/a11y/useSemanticElements: a fieldset cannot be drawn.
    <svg
      class="scene"
      viewBox={`0 0 ${width} ${height}`}
      role="group"
      aria-label="The members of the cluster and their messages"
    >
      <linearGradient id="light" x1="0" y1="0" x2="0.6" y2="1">
        <stop class="lit" offset="0" />
        <stop class="shaded" offset="1" />
      </linearGradient>
      <rect class="ground" y={groundY} width={width} height={height - groundY} />
      {members.map((member, place) => (
        <Stone
          key={member.id}
          member={member}
          place={place}
          geometry={geometry}
          pigment={pigments.get(member.held?.accepted?.value ?? '')}
        />
      ))}
      {flights.map((flight) => {
        const [from, to] = [places.get(flight.from), places.get(flight.to)];
        const { message } = flight;
        if (from === undefined || to === undefined || message.register !== register) return null;
        const arc = arcBetween(geometry, from, to, isAnswer(message.type));
        return (
          <Token
            key={flight.id}
            flight={flight}
            arc={arc}
            sceneWidth={width}
            pigment={pigments.get(message.value ?? '')}
          />
        );
      })}
    </svg>
  );
}
