import { createRequire } from 'node:module';
import { join } from 'node:path';
import { compileFunction } from 'node:vm';
import { build } from 'esbuild';
import type * as library from '../../../src/index.ts';
import type * as recipes from '../../../src/recipes/index.ts';
import type * as testing from '../../../src/testing/index.ts';
import { COMMITS, type Version } from '../upgrade/commits.ts';
import { builtRelease } from '../upgrade/releases.ts';

/** What a program imports from stele. */
export interface Package {
  readonly createRegisters: typeof library.createRegisters;
  readonly createMemoryRegisters: typeof testing.createMemoryRegisters;
  readonly recipes: typeof recipes;
}

/** Loads a fresh copy of the package, which remembers no earlier run. Call it in a virtual process. */
export type Build = () => Package;

const ROOT = join(import.meta.dirname, '../../..');
const ENTRY = `
  export { createRegisters } from './src/index.ts';
  export { createMemoryRegisters } from './src/testing/memory-registers.ts';
  export * as recipes from './src/recipes/index.ts';
`;
const requirePackage = createRequire(import.meta.url);

/** @param source the version of a release, or a folder with `src/`. By default these sources. */
export async function buildOf(source = ROOT): Promise<Build> {
  const { outputFiles } = await build({
    stdin: { contents: ENTRY, resolveDir: source in COMMITS ? await builtRelease(source as Version) : source },
    bundle: true,
    packages: 'external',
    platform: 'node',
    format: 'cjs',
    keepNames: true,
    write: false,
    logLevel: 'error',
  });
  const load = compileFunction(outputFiles[0]?.text ?? '', ['module', 'require'], { filename: `stele of ${source}` });
  return () => {
    const module = { exports: {} };
    load(module, requireOnVirtualTime);
    return module.exports as Package;
  };
}

/** Test registers take their timers from modules of Node, to escape the fake timers of a test. */
function requireOnVirtualTime(name: string): unknown {
  if (name === 'node:timers') return { setImmediate, setTimeout, clearTimeout };
  if (name !== 'node:perf_hooks') return requirePackage(name);
  return { performance: { timeOrigin: Date.now() - performance.now(), now: () => performance.now() } };
}
