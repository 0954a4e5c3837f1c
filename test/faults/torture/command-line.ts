import { fileURLToPath } from 'node:url';
import { BUNDLED_MAIN, MAIN } from '../../support/command.ts';
import { compiled } from '../../support/compiled.ts';

const SOURCE = fileURLToPath(new URL('../../../src/cli/main.ts', import.meta.url));

/** Returns the program to start: the tests' bundle, or else the compiled source, so that `npm run torture` needs no build. */
export function commandLine(): string {
  return MAIN === BUNDLED_MAIN ? MAIN : compiled(SOURCE);
}
