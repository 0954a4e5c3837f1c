import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { build, type Plugin } from 'esbuild';
import * as lruCache from 'lru-cache';
import * as library from '../../../src/index.ts';
import type { withLock } from '../../../src/recipes/index.ts';

/* A recipe remembers what its process has seen, and reads its wall clock. So each simulated process loads a copy. */

/** A file of `src/recipes/lock/`, a text that it has exactly once, and its replacement. */
export type Edit = readonly [file: string, from: string, to: string];

/** Loads the recipe for a process with this wall clock. */
export type Load = (now: () => number) => typeof withLock;

const FOLDER = join(import.meta.dirname, '../../../src/recipes/lock');

/** Compiles the shipped recipe, or one with an edit. */
export async function compile(edit?: Edit): Promise<Load> {
  const edited = edit && sourceWith(edit);
  const setup: Plugin['setup'] = ({ onLoad, onResolve }) => {
    onResolve({ filter: /^lru-cache$|\.\.\/index\.ts$/ }, ({ path }) => ({ path, external: true }));
    onLoad({ filter: /\.ts$/ }, ({ path }) => (path === edited?.path ? { contents: edited.text, loader: 'ts' } : null));
  };
  const { outputFiles } = await build({
    entryPoints: [join(FOLDER, 'with-lock.ts')],
    bundle: true,
    format: 'cjs',
    write: false,
    plugins: [{ name: 'instances', setup }],
  });
  const run = new Function('module', 'require', 'Date', 'globalThis', outputFiles[0]?.text ?? '');
  // Outages are meant here, so their warnings are dropped.
  const globals = { process: { getBuiltinModule: process.getBuiltinModule, emitWarning: () => undefined } };
  return (now) => {
    const module = { exports: {} as { withLock: typeof withLock } };
    run(module, (path: string) => (path === 'lru-cache' ? lruCache : library), { now, UTC: Date.UTC }, globals);
    return module.exports.withLock;
  };
}

/** Returns the file of an edit, with its new text. */
export function sourceWith([file, from, to]: Edit): { path: string; text: string } {
  const path = join(FOLDER, file);
  const parts = readFileSync(path, 'utf8').split(from);
  if (parts.length !== 2) throw new Error(`A seeded bug is out of date: ${file} must have once: ${from}`);
  return { path, text: parts.join(to) };
}
