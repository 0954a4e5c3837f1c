/** Where everything stands in the picture, in the units of its view box. */
export interface Geometry {
  readonly width: number;
  readonly height: number;
  /** The line that the stones stand on. */
  readonly groundY: number;
  readonly stoneWidth: number;
  readonly stoneHeight: number;
  /** The middle of each stone. */
  readonly stoneX: readonly number[];
}

const WIDE = { width: 900, height: 540, gap: 52, stoneWidthMax: 186, stoneHeight: 286 };
const NARROW = { width: 400, height: 380, gap: 14, stoneWidthMax: 114, stoneHeight: 196 };

/** Places a number of members side by side. */
export function geometryOf(members: number, isNarrow: boolean): Geometry {
  const { width, height, gap, stoneWidthMax, stoneHeight } = isNarrow ? NARROW : WIDE;
  const stoneWidth = Math.min(stoneWidthMax, (width - gap) / members - gap);
  const step = Math.min((width - gap) / members, stoneWidth + 2.2 * gap);
  const first = width / 2 - (step * (members - 1)) / 2;
  const stoneX = Array.from({ length: members }, (_, index) => first + index * step);
  return { width, height, groundY: height - 34, stoneWidth, stoneHeight, stoneX };
}

export interface Point {
  readonly x: number;
  readonly y: number;
}

/** How much room a message takes. */
export const TOKEN_HEIGHT = 25;

/** The way of a message: an arc from the top of one stone to that of another. Answers take a lower one. */
export interface Arc {
  readonly from: Point;
  readonly over: Point;
  readonly to: Point;
}

export function arcBetween(geometry: Geometry, from: number, to: number, isAnswer: boolean): Arc {
  const { stoneX, stoneWidth, groundY, stoneHeight } = geometry;
  const top = groundY - stoneHeight;
  const distance = Math.abs(to - from);
  const side = Math.sign(to - from) * stoneWidth * (isAnswer ? 0.26 : 0.1);
  const rise = ((isAnswer ? 0.5 : 1) * distance + (isAnswer ? 0.1 : 0.25)) / Math.max(1, stoneX.length - 1);
  const x0 = (stoneX[from] ?? 0) + side;
  const x1 = (stoneX[to] ?? 0) - side;
  // A quadratic curve reaches half the height of its middle point. Messages to several members begin one above the other.
  return {
    from: { x: x0, y: top - (distance - 1) * TOKEN_HEIGHT },
    over: { x: (x0 + x1) / 2, y: top - 2 * rise * (top - 40) * 0.78 },
    to: { x: x1, y: top },
  };
}

export function pathOf({ from, over, to }: Arc): string {
  return `M${from.x} ${from.y}Q${over.x} ${over.y} ${to.x} ${to.y}`;
}

export function pointOn({ from, over, to }: Arc, place: number): Point {
  const rest = 1 - place;
  const mix = (a: number, b: number, c: number) => rest * rest * a + 2 * rest * place * b + place * place * c;
  return { x: mix(from.x, over.x, to.x), y: mix(from.y, over.y, to.y) };
}

/** How far the top of each stone leans: no two neighbours were cut alike. */
const LEANS = [0.05, -0.035, 0.025, -0.055, 0.04];
/** How deep a stone is, seen from the right and a little from above. */
const DEPTH = { x: 11, y: -6 };

/** The sides of a stone that are seen, as paths around the middle of its foot. */
export interface StoneShape {
  readonly face: string;
  readonly side: string;
  readonly top: string;
}

export function stoneShape({ stoneWidth, stoneHeight }: Geometry, place: number): StoneShape {
  const lean = (LEANS[place % LEANS.length] ?? 0) * stoneHeight;
  const foot = stoneWidth / 2;
  const left = { x: -foot * 0.9, y: -stoneHeight - lean };
  const right = { x: foot * 0.9, y: -stoneHeight + lean };
  const behind = ({ x, y }: Point) => `${x + DEPTH.x} ${y + DEPTH.y}`;
  const at = ({ x, y }: Point) => `${x} ${y}`;
  const rightFoot = { x: foot, y: 0 };
  return {
    face: `M${-foot} 0L${at(left)}L${at(right)}L${at(rightFoot)}Z`,
    side: `M${at(rightFoot)}L${at(right)}L${behind(right)}L${behind(rightFoot)}Z`,
    top: `M${at(left)}L${behind(left)}L${behind(right)}L${at(right)}Z`,
  };
}
