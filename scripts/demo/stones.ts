import type { Film, Frame } from './film.ts';
import type { Step } from './session.ts';
import { asText, type Beat } from './terminal.ts';

const GROUND = 204;
const [WIDTH, HEIGHT] = [138, 166];
/** How much narrower a stone is at its shoulders, on each side, and how high its top rises above them. */
const [TAPER, ARCH] = [9, 17];
/** The first member stands in the middle. */
const CENTRES = [440, 214, 666];
/** The line on which values are carved. */
export const VALUE_Y = 144;

export interface Scene {
  readonly steps: readonly Step[];
  readonly beats: readonly Beat[];
  readonly film: Film;
  /** The register that the session writes, its value, and the moment when the members hold it. */
  readonly register: string;
  readonly value: string;
  readonly carvedMs: number;
}

export function centreOf({ steps }: Scene, id: string): number {
  return CENTRES[steps[0]?.up.indexOf(id) ?? 0] ?? 0;
}

/** Draws a member as a stone that holds the register. */
export function drawStone(scene: Scene, id: string): string {
  const { film, register, value, carvedMs } = scene;
  const x = centreOf(scene, id);
  const text = (kind: string, y: number, content: string) =>
    `<text class="${kind}" x="${x}" y="${y}">${asText(content)}</text>`;
  const roles = periods(scene, (step) => roleOf(step, id)).map(
    ({ what, fromMs, toMs }) => `<g ${film.show(fromMs, toMs)}>${text('role', GROUND + 38, what)}</g>`,
  );
  return `<ellipse class="shade" cx="${x}" cy="${GROUND + 1}" rx="${WIDTH / 2 + 14}" ry="5"/>
<g ${standing(scene, id)}><path class="stone" d="${outline(x)}"/><path class="groove" d="${outline(x, 9)}"/>
${text('name', VALUE_Y - 46, register)}
<g ${film.show(carvedMs, undefined, 800)}>${text('lit', VALUE_Y + 1, value)}${text('value', VALUE_Y, value)}</g></g>
${text('id', GROUND + 23, id)}${roles.join('')}`;
}

/** A slab that is narrower at its top, which is an arch. */
function outline(centre: number, inset = 0): string {
  const [foot, head] = [WIDTH / 2 - inset, WIDTH / 2 - TAPER - inset];
  const [ground, shoulder] = [GROUND - inset, GROUND - HEIGHT + ARCH + inset];
  return `M${centre - foot} ${ground}L${centre - head} ${shoulder}Q${centre} ${shoulder - 2 * ARCH} ${centre + head} ${shoulder}L${centre + foot} ${ground}Z`;
}

function roleOf({ up, leadership }: Step, id: string): string {
  if (!up.includes(id)) return 'killed';
  return leadership === id ? 'takes the writes' : '';
}

interface Period {
  readonly what: string;
  readonly fromMs: number;
  readonly toMs: number;
}

/** Finds from when to when something can be said of a member. */
function periods({ steps, beats, film }: Scene, tell: (step: Step) => string): Period[] {
  const starts = steps.flatMap((step, index) => {
    const [what, before] = [tell(step), steps[index - 1]];
    if (before !== undefined && tell(before) === what) return [];
    return [{ what, fromMs: before === undefined ? 0 : (beats[index]?.enterMs ?? 0) }];
  });
  return starts
    .map((start, index) => ({ ...start, toMs: starts[index + 1]?.fromMs ?? film.durationMs }))
    .filter(({ what }) => what !== '');
}

/** A member that is down sinks, and rises when it serves again. */
function standing(scene: Scene, id: string): string {
  const [up, down] = ['opacity:1;transform:none', 'opacity:.12;transform:translateY(10px)'];
  const frames = periods(scene, (step) => (step.up.includes(id) ? '' : 'down')).flatMap(({ fromMs, toMs }): Frame[] => [
    [fromMs, up],
    [fromMs + 700, down],
    [toMs, down],
    [toMs + 900, up],
  ]);
  return frames.length === 0 ? '' : scene.film.play([[0, up], ...frames, [scene.film.durationMs, up]]);
}
