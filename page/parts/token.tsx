import type { DrawnFlight } from '../drawing/frame.ts';
import { type Arc, pathOf, pointOn, TOKEN_HEIGHT } from '../drawing/geometry.ts';
import { clipped, nameOf } from '../drawing/wording.ts';
import { view } from './view.ts';

const ANSWERS = ['promised', 'accepted', 'rejected', 'held', 'decided', 'opened', 'retired'];

export function isAnswer(type: string): boolean {
  return ANSWERS.includes(type);
}

interface TokenProps {
  readonly flight: DrawnFlight;
  readonly arc: Arc;
  readonly sceneWidth: number;
  readonly pigment: number | undefined;
}

/** Draws a message on its way. Its word says what it is, and its form whether it asks or answers. */
export function Token({ flight, arc, sceneWidth, pigment }: TokenProps) {
  const { message, fate, place, from, to } = flight;
  const { x, y } = pointOn(arc, view.isStill.value ? 0.5 : place);
  const text = wordsOf(flight);
  const width = 18 + text.length * 7;
  const height = TOKEN_HEIGHT;
  const isLate = fate === 'lost' && place > 0.4;
  const select = () => {
    const { id, sentMs: atMs } = flight;
    view.selected.value = { type: 'event', event: { type: 'sent', id, from, to, message, atMs } };
  };
  const kind = isAnswer(message.type) ? 'answer' : 'question';
  const color = message.value === undefined ? 'bare' : `pigment-${pigment ?? 0}`;
  return (
    // biome-ignore lint/a11y/useSemanticElements: there are no buttons in SVG.
    <g
      class={`token ${kind} ${color} ${message.type} ${isLate ? 'burst' : ''} ${fate}`}
      role="button"
      tabindex={-1}
      data-message={flight.id}
      onClick={select}
    >
      <path class="way" d={pathOf(arc)} />
      <g transform={`translate(${Math.min(Math.max(x, width / 2), sceneWidth - width / 2)} ${y})`}>
        <rect x={-width / 2} y={-height / 2} width={width} height={height} rx={kind === 'answer' ? height / 2 : 3} />
        <text y={4.5}>{text}</text>
      </g>
    </g>
  );
}

function wordsOf({ message, fate, place }: DrawnFlight): string {
  const { value, ballot } = message;
  const type = nameOf(message);
  if (fate === 'lost' && place > 0.4) return '✕ dropped';
  if (type === 'rejected') return `✕ ${type}`;
  if (value !== undefined) return `${type} ${clipped(value, 12)}`;
  return ballot === undefined || ballot === '0' ? type : `${type} ${ballot}`;
}
