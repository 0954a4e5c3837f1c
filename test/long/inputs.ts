import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { buildSync } from 'esbuild';

/** Everything in the repository that the result of a step depends on. The step must load all its code by imports. */
export interface Inputs {
  /** The programs and tests that it runs. A path may have wildcards. */
  readonly entries: readonly string[];
  /** For each list that it shares with other steps, by its path: the part that concerns this step. */
  readonly shares?: Readonly<Record<string, unknown>>;
}

/** Lists the files that some programs import, directly or not. Packages are left out, and so is the version of stele. */
export function filesLoadedBy(entries: Inputs['entries'], root = process.cwd()): string[] {
  const { metafile } = buildSync({
    entryPoints: entries.flatMap(withoutBraces),
    absWorkingDir: root,
    bundle: true,
    splitting: true,
    packages: 'external',
    external: ['*/package.json'],
    platform: 'node',
    format: 'esm',
    outdir: 'unused',
    write: false,
    metafile: true,
    logLevel: 'silent',
    logOverride: { 'empty-glob': 'error' },
  });
  return Object.keys(metafile.inputs).sort();
}

export function hashOf({ entries, shares = {} }: Inputs, root = process.cwd()): string {
  const hash = createHash('sha256');
  for (const file of filesLoadedBy(entries, root))
    hash.update(`\0${file}\0`).update(file in shares ? JSON.stringify(shares[file]) : readFileSync(join(root, file)));
  return hash.digest('hex').slice(0, 8);
}

/** Expands `{a,b}`, which esbuild does not know. */
function withoutBraces(pattern: string): string[] {
  const [braces = '', choices = ''] = /\{(.*?)\}/.exec(pattern) ?? [];
  return choices.split(',').map((choice) => pattern.replace(braces, choice));
}
