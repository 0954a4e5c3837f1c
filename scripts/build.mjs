import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { chmodSync, existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/*
 * Builds `dist/`. With --if-changed, it does nothing if the sources are those of the last complete build. That check runs
 * before all tests, and when `npx stele` links a checkout, so this file is plain JavaScript and loads no package.
 */

const SOURCES = [
  'package.json',
  'package-lock.json',
  'tsconfig.json',
  'tsconfig.build.json',
  'scripts',
  'src',
  'page',
  // The page runs the simulation.
  'test/faults/simulation',
];
const STAMP = 'dist/.sources';

function filesIn(path) {
  const found = statSync(path, { throwIfNoEntry: false });
  if (found?.isDirectory()) return readdirSync(path).flatMap((name) => filesIn(join(path, name)));
  return found?.isFile() ? [path] : [];
}

function hashOfSources() {
  const hash = createHash('sha256');
  for (const file of SOURCES.flatMap(filesIn).sort()) hash.update(`\0${file}\0`).update(readFileSync(file));
  return hash.digest('hex');
}

function runNode(...args) {
  const { status } = spawnSync(process.execPath, args, { stdio: 'inherit' });
  if (status !== 0) process.exit(status ?? 1);
}

/** Replaces the import of package.json in `src/common/version.ts` by the version itself. */
function writeVersion(manifest) {
  const version = JSON.stringify(manifest.version);
  writeFileSync('dist/common/version.js', `export const VERSION = ${version};\n`);
  writeFileSync('dist/common/version.cjs', `exports.VERSION = ${version};\n`);
  rmSync('dist/common/version.js.map', { force: true });
}

process.chdir(join(import.meta.dirname, '..'));
// The hash is taken first, so that a file that changes during this build causes another.
const sources = hashOfSources();
const isCurrent = existsSync(STAMP) && readFileSync(STAMP, 'utf8') === sources;
if (!isCurrent || !process.argv.includes('--if-changed')) {
  rmSync(STAMP, { force: true });
  runNode('node_modules/@typescript/native/bin/tsc', '-p', 'tsconfig.build.json');
  runNode('--import', 'tsx', 'scripts/build-commonjs.ts');
  const manifest = JSON.parse(readFileSync('package.json', 'utf8'));
  writeVersion(manifest);
  // npx does this only the first time that it links a directory, and not for a new clone in the same place.
  chmodSync(manifest.bin.stele, 0o755);
  runNode('--import', 'tsx', 'scripts/build-page.ts');
  writeFileSync(STAMP, sources);
}
