import { existsSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const PACKAGE = dirname(fileURLToPath(new URL('../../../package.json', import.meta.url)));
const LOCAL_PROGRAMS = join('node_modules', '.bin');

/**
 * Returns the command that runs stele in another terminal in the same directory. That terminal lacks what `npx` and
 * `npm run` have added to the PATH, and outside a project with stele, `npx stele` would ask the registry for it.
 */
export function steleCommand(directory = process.cwd(), path = process.env.PATH ?? ''): string {
  if (process.versions.pnp !== undefined) return 'yarn stele';
  if (isInProject(directory)) return 'npx stele';
  const isGlobal = (place: string) => !place.endsWith(LOCAL_PROGRAMS) && existsSync(join(place, 'stele'));
  return path.split(delimiter).some(isGlobal) ? 'stele' : `node "${join(PACKAGE, 'dist', 'cli', 'main.js')}"`;
}

/** Returns whether a directory belongs to the checkout, or to a project that has stele installed. */
function isInProject(directory: string): boolean {
  if (directory === PACKAGE || existsSync(join(directory, LOCAL_PROGRAMS, 'stele'))) return true;
  return dirname(directory) !== directory && isInProject(dirname(directory));
}
