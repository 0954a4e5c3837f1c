import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readdir, readFile, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

const run = promisify(execFile);
const CACHE = fileURLToPath(new URL('../../node_modules/.cache/stele-bench/', import.meta.url));
/** The directory of Go libraries from Debian's packages. */
export const GOPATH = '/usr/share/gocode';

export interface GoProgram {
  readonly name: string;
  /** The directory of its sources. */
  readonly sources: string;
  readonly tags?: readonly string[];
}

/**
 * Builds a program, unless there is a build of the same sources.
 * @returns its path.
 * @throws Error that says how to get Go.
 */
export async function buildGo(program: GoProgram, tell: (line: string) => void): Promise<string> {
  const { name, sources, tags = [] } = program;
  const binary = join(CACHE, [name, await digest(sources), ...tags].join('-'));
  if (existsSync(binary)) return binary;
  tell(`building the ${name} (Go)…`);
  const draft = `${binary}.${process.pid}`;
  try {
    const env = { ...process.env, GO111MODULE: 'off', GOPATH, GOFLAGS: '', GOCACHE: join(CACHE, 'go') };
    await run('go', ['build', '-tags', tags.join(), '-o', draft, '.'], { cwd: sources, env });
    await rename(draft, binary);
  } catch (error) {
    await rm(draft, { force: true });
    const why = error instanceof Error ? error.message : String(error);
    throw new Error(`The ${name} could not be built: ${why}\nIt wants Go 1.19 or later: apt-get install golang-go.`);
  }
  return binary;
}

async function digest(sources: string): Promise<string> {
  const hash = createHash('sha256');
  for (const file of (await readdir(sources)).sort()) hash.update(await readFile(join(sources, file)));
  return hash.digest('hex').slice(0, 16);
}
