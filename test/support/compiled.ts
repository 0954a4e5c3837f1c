import { createHash } from 'node:crypto';
import { mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { buildSync } from 'esbuild';

/** Below the packages, which the programs import. */
const CACHE = join(import.meta.dirname, '../../node_modules/.cache/stele');
const known = new Map<string, string>();

/**
 * Compiles a program, with all that it imports from this project, into one file. Node starts that in a third of the time that it
 * takes with a loader for TypeScript.
 * @param folder where it goes; the packages that it imports must be there, or above.
 * @returns the path of the compiled file.
 */
export function compiled(file: string, folder = CACHE): string {
  const before = known.get(file);
  if (before !== undefined) return before;
  const { outputFiles } = buildSync({
    entryPoints: [file],
    bundle: true,
    platform: 'node',
    target: 'node26',
    format: 'esm',
    packages: 'external',
    // Programs print the names of errors.
    keepNames: true,
    write: false,
    logLevel: 'error',
  });
  const code = outputFiles[0]?.text ?? '';
  const name = `${basename(file, '.ts')}-${createHash('sha256').update(code).digest('hex').slice(0, 12)}.mjs`;
  const path = join(folder, name);
  mkdirSync(folder, { recursive: true });
  // Other processes may compile the same, and must not find a part of it.
  const draft = `${path}.${process.pid}`;
  writeFileSync(draft, code);
  renameSync(draft, path);
  known.set(file, path);
  return path;
}
