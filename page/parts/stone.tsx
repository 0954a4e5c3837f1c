import type { DrawnMember } from '../drawing/frame.ts';
import { type Geometry, stoneShape } from '../drawing/geometry.ts';
import { clipped } from '../drawing/wording.ts';
import { view } from './view.ts';

/** The mean width of a character of a value. */
const CHARACTER_WIDTH = 9;

interface StoneProps {
  readonly member: DrawnMember;
  readonly place: number;
  readonly geometry: Geometry;
  readonly pigment: number | undefined;
}

/** Draws a member as a stele, with what it has on its disk for the register inscribed. */
export function Stone({ member, place, geometry, pigment }: StoneProps) {
  const { stoneWidth: width, stoneHeight: height, groundY } = geometry;
  const { id, stage, condition, isCutOff, held, takesWrites, oneRoundTrip } = member;
  const isSelected = view.selected.value?.type === 'member' && view.selected.value.id === id;
  const select = () => {
    view.selected.value = { type: 'member', id };
  };
  const selectByKey = (event: KeyboardEvent) => {
    if (event.key !== 'Enter' && event.key !== ' ') return;
    event.preventDefault();
    select();
  };
  const isDown = stage === 'down' || stage === 'failed';
  const plinth = width * 1.12;
  const { face, side, top } = stoneShape(geometry, place);
  return (
    // biome-ignore lint/a11y/useSemanticElements: there are no buttons in SVG.
    <g
      class={`stone ${stage}${isCutOff ? ' cut' : ''}${isSelected ? ' selected' : ''}`}
      transform={`translate(${geometry.stoneX[place] ?? 0} ${groundY})`}
      role="button"
      // Attributes of SVG are case-sensitive.
      tabindex={0}
      data-member={id}
      onClick={select}
      onKeyDown={selectByKey}
    >
      <path class="shadow" d={`M${-width / 2} 0H${width / 2 + 11}l34 11H${-width / 2 + 30}Z`} />
      <g class="body" transform={isDown ? 'rotate(-4)' : ''}>
        <path class="side" d={side} />
        <path class="lid" d={top} />
        <path class="face" d={face} />
        <text class="name" y={-height * 0.76} font-size={Math.min(34, width * 0.21)}>
          {id}
        </text>
        <Inscription held={held} width={width} y={-height * 0.5} pigment={pigment} />
        <text class="stage" y={-14}>
          {condition}
        </text>
        {stage === 'paused' && <path class="pause" d={`M-7 ${-height * 0.2}v-16M7 ${-height * 0.2}v-16`} />}
      </g>
      {takesWrites && (
        <g class="plinth">
          <rect x={-plinth / 2} y={0} width={plinth} height={20} />
          <text y={14}>
            {oneRoundTrip === undefined
              ? 'takes the writes'
              : `writes: ${oneRoundTrip ? '1 round trip' : '2 round trips'}`}
          </text>
        </g>
      )}
    </g>
  );
}

interface InscriptionProps {
  readonly held: DrawnMember['held'];
  readonly width: number;
  readonly y: number;
  readonly pigment: number | undefined;
}

/** An accepted value is outlined, and one that the member knows to be decided is carved in full. */
function Inscription({ held, width, y, pigment }: InscriptionProps) {
  if (!held) return null;
  const { promised, accepted, decided } = held;
  const room = width * 0.8;
  return (
    <g class="inscription" transform={`translate(0 ${y})`}>
      {accepted && (
        <g class={`cartouche pigment-${pigment ?? 0}${decided ? ' decided' : ''}`}>
          <rect x={-room / 2} y={-16} width={room} height={32} rx={16} />
          <text y={5.5}>{clipped(accepted.value || '(empty)', (room - 12) / CHARACTER_WIDTH)}</text>
        </g>
      )}
      <text class="small" y={34}>
        {accepted === null ? '' : decided ? 'decided' : `ballot ${accepted.ballot}`}
      </text>
      {promised !== null && promised !== accepted?.ballot && (
        <text class="small" y={accepted === null ? 5 : 49}>
          promised {promised}
        </text>
      )}
    </g>
  );
}
