import type { Frame } from './film.ts';
import type { Step } from './session.ts';
import { centreOf, type Scene, VALUE_Y } from './stones.ts';
import { asText, type Beat } from './terminal.ts';

/** How far below the carved values the clients are. */
const CLIENT_PX = 114;
/** How far below them a value is turned away. */
const REFUSED_PX = 46;

/** A place on the way, relative to the value of the member where the way begins. */
type Stop = readonly [atMs: number, x: number, y: number, opacity: number];

/** Draws the values on their way between a client and the members. */
export function drawNotes(scene: Scene): string {
  const { steps, beats } = scene;
  return steps
    .flatMap((step, index) => {
      const [beat, before = step] = [beats[index], steps[index - 1]];
      return beat === undefined || !step.command.startsWith('npx') ? [] : request(scene, step, before.leadership, beat);
    })
    .join('\n');
}

function request(scene: Scene, { command, output, up }: Step, member: string, beat: Beat): string[] {
  const home = centreOf(scene, member);
  const sent = command.includes(' write ') ? (command.split(' ').at(-1) ?? '') : '?';
  const { enterMs, answerMs } = beat;
  const arriveMs = enterMs + 550;
  if (output.startsWith('won')) {
    // The leader passes the value on to the others, and all of them save it.
    const others = up.filter((id) => id !== member).map((id) => centreOf(scene, id) - home);
    const passed = others.map((x) =>
      draw(scene, sent, home, [
        [arriveMs, 0, 0, 0],
        [arriveMs + 50, 0, 0, 1],
        [arriveMs + 650, x, 0, 1],
        [arriveMs + 1_000, x, 0, 0],
      ]),
    );
    return [
      ...passed,
      draw(scene, sent, home, [...rise(enterMs, 0), [arriveMs + 650, 0, 0, 1], [arriveMs + 1_000, 0, 0, 0]]),
    ];
  }
  const turned = draw(scene, sent, home, [...rise(enterMs, REFUSED_PX), [arriveMs + 350, 0, REFUSED_PX, 0]]);
  const answer = draw(scene, scene.value, home, [
    [arriveMs + 200, 0, 0, 0],
    [arriveMs + 400, 0, 0, 1],
    [answerMs - 50, 0, CLIENT_PX, 1],
    [answerMs + 100, 0, CLIENT_PX, 0],
  ]);
  return [turned, answer];
}

function rise(fromMs: number, y: number): Stop[] {
  return [
    [fromMs, 0, CLIENT_PX, 0],
    [fromMs + 100, 0, CLIENT_PX, 1],
    [fromMs + 550, 0, y, 1],
  ];
}

/** A small label that goes from stop to stop, and is not there before and after. */
function draw({ film }: Scene, text: string, x: number, stops: readonly Stop[]): string {
  const frames = stops.map(([atMs, dx, dy, opacity]): Frame => {
    return [atMs, `opacity:${opacity};transform:translate(${dx}px,${dy}px)`];
  });
  const motion = film.play([[0, 'opacity:0'], ...frames, [film.durationMs, 'opacity:0']]);
  const width = text.length * 8 + 24;
  return `<g opacity="0" ${motion}><rect class="note" x="${x - width / 2}" y="${VALUE_Y - 21}" width="${width}" height="28" rx="14"/><text class="sent" x="${x}" y="${VALUE_Y - 2.5}">${asText(text)}</text></g>`;
}
