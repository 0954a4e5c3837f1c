import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { install, mayInstall, runs } from '../src/cli/dev/apt.ts';
import { sqliteDriver } from '../src/store/sqlite/driver.ts';

/*
 * Runs before `npm test`: compiles sqlite3 if its binary does not load, as the downloaded one does not on Debian 12 and
 * Ubuntu 22.04. The tests would otherwise run on node:sqlite alone.
 */

/** Each is also the name of its Debian package. */
const TOOLS = ['g++', 'make', 'python3'];

async function compile(directory: string): Promise<void> {
  console.error('The binary of sqlite3 does not load on this machine. Compiling it, once; this takes some minutes.');
  const absent = TOOLS.filter((tool) => !runs(tool, '--version'));
  if (absent.length > 0 && (await mayInstall(absent))) {
    console.error(`Installing ${absent.join(', ')} with apt-get.`);
    install(absent);
  }
  const { status } = spawnSync('npm run rebuild', { cwd: directory, shell: true, stdio: ['ignore', 2, 2] });
  if (status !== 0) console.error(`sqlite3 could not be compiled. That takes ${TOOLS.join(', ')}.`);
}

const directory = join(import.meta.dirname, '../node_modules/sqlite3');
if (existsSync(directory) && sqliteDriver().fallback !== undefined) await compile(directory);
