import { dirname, join } from 'node:path';
import { compiled } from './compiled.ts';

const PROJECT = join(import.meta.dirname, '../../');

/** The command line as it is shipped. `global-setup.ts` builds it before the tests. */
export const SHIPPED_MAIN = join(PROJECT, 'dist/cli/main.js');

/** The same code in a bundle, which starts in half the time. Only Vitest makes it. */
export const BUNDLED_MAIN = join(PROJECT, 'node_modules/.cache/stele/command/main.mjs');

export const MAIN = process.env.VITEST === undefined ? SHIPPED_MAIN : BUNDLED_MAIN;

/** Returns the arguments for Node to run a file, of either language. */
export function nodeArguments(file: string): string[] {
  if (/\.[cm]?js$/.test(file)) return [file];
  // The packages of another project are beside its files.
  return [file.startsWith(PROJECT) ? compiled(file) : compiled(file, dirname(file))];
}
