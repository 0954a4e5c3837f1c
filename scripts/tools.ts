import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { cp, mkdir, mkdtemp, readFile, rename, rm } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';

/*
 * Packages that `npm start` and `npm test` do not need. Each folder of `scripts/tools/` has the manifest and the lock file
 * of one tool, which is installed when it is first used.
 */

export type Tool = 'etcd3' | 'jest' | 'package-checks' | 'stryker';

/** A tool below this folder finds its peer dependencies, such as Vitest and TypeScript, among the checkout's packages. */
const CACHE = join(import.meta.dirname, '../node_modules/.cache/stele/tools');

/** Installs a tool, unless the packages of its lock file are there already. Returns its `node_modules`. */
export async function installTool(tool: Tool): Promise<string> {
  const source = join(import.meta.dirname, 'tools', tool);
  const lock = await readFile(join(source, 'package-lock.json'));
  const folder = join(CACHE, `${tool}-${createHash('sha256').update(lock).digest('hex').slice(0, 12)}`);
  if (!existsSync(folder)) {
    await mkdir(CACHE, { recursive: true });
    // Other processes may install the same tool, and must not find a part of it.
    const draft = await mkdtemp(`${folder}.`);
    try {
      await cp(source, draft, { recursive: true });
      // The setup of the tests moves the machine's extra certificates to this variable.
      const env = { NODE_EXTRA_CA_CERTS: process.env.REGISTRY_CA_CERTS, ...process.env };
      const args = ['ci', '--prefix', draft, '--legacy-peer-deps', '--ignore-scripts', '--no-audit'];
      await promisify(execFile)('npm', args, { env });
      await rename(draft, folder);
    } catch (cause) {
      if (!existsSync(folder)) throw new Error(`scripts/tools/${tool} could not be installed. ${cause}`, { cause });
    } finally {
      await rm(draft, { recursive: true, force: true });
    }
  }
  return join(folder, 'node_modules');
}

/** Installs a tool, and returns the URL from which one of its packages can be imported. */
export async function urlOfTool(tool: Tool, name: string): Promise<string> {
  return pathToFileURL(createRequire(await installTool(tool)).resolve(name)).href;
}
