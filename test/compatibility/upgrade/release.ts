import { execFile } from 'node:child_process';
import { mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { build } from 'esbuild';

const run = promisify(execFile);
const ROOT = fileURLToPath(new URL('../../../', import.meta.url));
const SOURCES = ['src', 'package.json'];

/** Returns the full name of a commit; undefined if this folder has no history that goes back to it, as in a shallow clone. */
export async function commitIn(history: string): Promise<string | undefined> {
  const found = await run('git', ['rev-parse', '--verify', '--quiet', `${history}^{commit}`], { cwd: ROOT }).catch(
    () => undefined,
  );
  return found?.stdout.trim();
}

/**
 * Compiles an earlier release from the history.
 * @returns its folder, with the command line in `dist/cli/main.js`; the caller removes it.
 */
export async function buildRelease(commit: string): Promise<string> {
  const folder = await checkOut(commit);
  await compile(folder);
  return folder;
}

/**
 * Copies the sources of an earlier release from the history, and gives them the packages of this one.
 * @returns their folder; the caller removes it.
 */
export async function checkOut(commit: string, paths = SOURCES): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'stele-release-'));
  await extract(commit, folder, paths);
  await symlink(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
  return folder;
}

/** Copies files of a commit into a folder. */
export async function extract(commit: string, folder: string, paths = SOURCES): Promise<void> {
  const archive = join(folder, 'source.tar');
  await run('git', ['archive', '--output', archive, commit, ...paths], { cwd: ROOT });
  await run('tar', ['-xf', archive, '-C', folder]);
  await rm(archive);
}

/** Compiles `src` to `dist`, file by file. The types were checked when it was released. */
export async function compile(folder: string): Promise<void> {
  const outdir = join(folder, 'dist');
  await build({
    entryPoints: [join(folder, 'src/**/*.ts')],
    outdir,
    format: 'esm',
    platform: 'node',
    logLevel: 'error',
  });
  for (const file of await readdir(outdir, { recursive: true })) {
    if (!file.endsWith('.js')) continue;
    const path = join(outdir, file);
    const code = await readFile(path, 'utf8');
    await writeFile(path, code.replaceAll(/"(\.\.?\/[^"]*)\.ts"/g, '"$1.js"'));
  }
}
