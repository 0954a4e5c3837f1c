import { spawnSync } from 'node:child_process';
import { install, mayInstall, runs } from '../src/cli/dev/apt.ts';
import { sqlite3Directory, sqliteDriver } from '../src/store/sqlite/driver.ts';

/*
 * Runs before `npm start` and `npm test`: compiles sqlite3 if its binary does not load, as the downloaded one does not
 * on Debian 12 and Ubuntu 22.04. Where node:sqlite can take its place, this happens only with --always, for the tests.
 * If it fails, the command that follows says what is missing.
 */

/** Each is also the name of its Debian package. */
const TOOLS = ['g++', 'make', 'python3'];

function hasDriver(): boolean {
  try {
    return sqliteDriver().fallback === undefined || !process.argv.includes('--always');
  } catch {
    return false;
  }
}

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

const directory = sqlite3Directory();
if (directory !== undefined && !hasDriver()) await compile(directory);
