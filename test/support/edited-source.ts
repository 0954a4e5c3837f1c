import { cpSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { compiled } from './compiled.ts';

const PROJECT = fileURLToPath(new URL('../../', import.meta.url));

/** One place in the source where a copy of it says something else. */
export interface Edit {
  readonly file: string;
  /** Found in the file exactly once, or the edit is out of date. */
  readonly from: string;
  readonly to: string;
}

/** Compiles the store of such a copy. @returns the path of a module with `initStore` and `openStore`. */
export function compiledStore(folder: string): string {
  const entry = join(folder, 'src/whole-store.ts');
  const exports = [
    "export { writeBackup } from './cli/admin/backup/backup-file.ts';",
    "export { openOutput } from './cli/export-output.ts';",
    "export { compactStore } from './store/compact.ts';",
    "export { initStore } from './store/init.ts';",
    "export { openStore } from './store/open.ts';",
  ];
  writeFileSync(entry, exports.join('\n'));
  // Vitest loads what is below `node_modules` as it is.
  return compiled(entry, join(folder, 'built/node_modules'));
}

/**
 * Makes a copy of the source with these edits, so that what is changed is the very code that ships.
 * @returns the folder that has it, as `src`; the caller removes it.
 * @throws Error when an edit does not fit the source any more.
 */
export function editedSource(name: string, edits: readonly Edit[]): string {
  const folder = mkdtempSync(join(tmpdir(), 'stele-source-'));
  cpSync(join(PROJECT, 'src'), join(folder, 'src'), { recursive: true });
  cpSync(join(PROJECT, 'package.json'), join(folder, 'package.json'));
  symlinkSync(join(PROJECT, 'node_modules'), join(folder, 'node_modules'));
  for (const { file, from, to } of edits) {
    const path = join(folder, 'src', file);
    const [before, after, ...more] = readFileSync(path, 'utf8').split(from);
    if (before === undefined || after === undefined || more.length > 0) {
      throw new Error(`The edit "${name}" is out of date: src/${file} does not hold exactly once: ${from}`);
    }
    writeFileSync(path, `${before}${to}${after}`);
  }
  return folder;
}
