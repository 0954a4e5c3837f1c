import { createHash } from 'node:crypto';
import type { Row } from './row.ts';
import { COMMANDS } from './rows/commands.ts';
import { COPIES } from './rows/copies.ts';
import { LIBRARY } from './rows/library.ts';
import { MIDDLEWARE } from './rows/middleware.ts';
import { PLAIN } from './rows/plain.ts';
import { RECIPES } from './rows/recipes.ts';
import { STREAM } from './rows/stream.ts';

/** The large input of a row is this many times its small one. */
export const LARGER = 10;
/** The share by which a seed varies the size of an input. */
const VARIATION = 0.1;

const GROUPS = {
  plain: PLAIN,
  library: LIBRARY,
  stream: STREAM,
  recipe: RECIPES,
  middleware: MIDDLEWARE,
  command: { ...COMMANDS, ...COPIES },
};

export interface NamedRow extends Row {
  readonly name: string;
  /** The rows of a group share their servers. */
  readonly group: string;
}

export const ROWS: readonly NamedRow[] = Object.entries(GROUPS).flatMap(([group, rows]) =>
  Object.entries(rows).map(([name, row]) => ({ ...row, group, name: `${group}.${name}` })),
);

/** Returns the row of this name, or else the rows whose names begin with it. */
export function rowsOf(word: string): NamedRow[] {
  const named = ROWS.filter(({ name }) => name === word);
  return named.length > 0 ? named : ROWS.filter(({ name }) => name.startsWith(word));
}

/** Draws the small and the large size of a row. They do not depend on which other rows run. */
export function sizesOf({ name, input: [size] }: NamedRow, seed: number): [small: number, large: number] {
  const draw = createHash('sha256').update(`${seed} ${name}`).digest().readInt32BE() / 2 ** 31;
  const small = Math.round(size * (1 + VARIATION * draw));
  return [small, small * LARGER];
}
