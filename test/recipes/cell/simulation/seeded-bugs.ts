import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';
import { aDistantWriter, cellsUnderFaults, FOLLOWS, NOBODY_STARVES } from './cell-scenes.ts';
import { keysUnderFaults } from './key-scenes.ts';
import { CALLS_END, LINEARIZABLE, type Recipes, Run, type Scene } from './run.ts';

/** An edit of a shipped recipe, and the scene in which a checker must find it. */
interface SeededBug {
  readonly name: string;
  readonly scene: Scene;
  readonly property: string;
  /** The first seed to try. 1 unless given. */
  readonly seed?: number;
  /** A file of `src/recipes/`, a text that it has exactly once, and its replacement. */
  readonly edit: readonly [file: string, from: string, to: string];
}

const RECIPES = join(import.meta.dirname, '../../../../src/recipes');
const SEEDS_MAX = 20;
const OF_CELL = { scene: cellsUnderFaults, property: LINEARIZABLE };
const OF_KEYS = { scene: keysUnderFaults, property: LINEARIZABLE };

export const SEEDED_BUGS: readonly SeededBug[] = [
  {
    name: 'a write that is repeated under a new operation id',
    ...OF_CELL,
    edit: ['cell/chain.ts', ', opId: doubt.opId', ''],
  },
  {
    name: 'a version that is trusted without a read',
    ...OF_CELL,
    edit: ['cell/chain.ts', 'await this.#catchUp(number, options);', 'this.#learn({ number, bytes });'],
  },
  {
    name: 'a write of a trimmed version that counts as won',
    seed: 8,
    ...OF_CELL,
    edit: ['cell/chain.ts', '.then(() => false)', '.then(() => true)'],
  },
  {
    name: 'an error of a change that saw an old value',
    ...OF_CELL,
    edit: ['cell/updater.ts', 'ends.length > 0 && !mustRead', 'false'],
  },
  {
    name: 'a follower that gives up in an outage',
    seed: 4,
    scene: cellsUnderFaults,
    property: FOLLOWS,
    edit: ['cell/cell.ts', 'mayPass(error) && !call.signal?.aborted', 'false'],
  },
  {
    name: 'a pending intent that counts as free',
    ...OF_KEYS,
    edit: ['unique-keys/key.ts', 'intent.version <= latest.number)', 'intent.version <= latest.number + 1)'],
  },
  {
    name: 'an abort that frees the keys which the owner had',
    seed: 31,
    ...OF_KEYS,
    edit: ['unique-keys/key.ts', 'bytesOfNote(holdings)', 'bytesOfNote({})'],
  },
  {
    name: 'an intent that counts without its record, as a plain claim does',
    seed: 4,
    ...OF_KEYS,
    edit: [
      'unique-keys/key.ts',
      '[this.hash] === number)',
      '[this.hash] === number || intent.version > latest.number)',
    ],
  },
  {
    name: 'a crashed owner that nobody aborts',
    seed: 4,
    scene: keysUnderFaults,
    property: CALLS_END,
    edit: ['unique-keys/key.ts', 'timeoutMs: patienceMs', 'timeoutMs: undefined'],
  },
  {
    name: 'a writer that does not give way',
    scene: aDistantWriter,
    property: NOBODY_STARVES,
    edit: ['cell/updater.ts', 'this.#turns.giveWay()', 'undefined'],
  },
];

/** Plays the scene of a bug with one seed after the other. Returns the first that shows it, if any does. */
export async function seedThatShows(bug: SeededBug): Promise<number | undefined> {
  const recipes = await recipesWith(bug);
  const first = bug.seed ?? 1;
  for (let seed = first; seed < first + SEEDS_MAX; seed += 1) {
    const { violations } = await Run.play(seed, bug.scene, recipes);
    if (violations.some(({ property }) => property === bug.property)) return seed;
  }
  return undefined;
}

/** Returns the file that a bug edits, with its new text. */
export function sourceWith({ name, edit: [file, from, to] }: SeededBug): { path: string; contents: string } {
  const path = join(RECIPES, file);
  const parts = readFileSync(path, 'utf8').split(from);
  if (parts.length !== 2) throw new Error(`The bug "${name}" is out of date: ${file} must have once: ${from}`);
  return { path, contents: parts.join(to) };
}

async function recipesWith(bug: SeededBug): Promise<Recipes> {
  const { path, contents } = sourceWith(bug);
  const { outputFiles } = await build({
    stdin: {
      contents: "export * from './cell/cell.ts'; export * from './unique-keys/unique-keys.ts';",
      resolveDir: RECIPES,
    },
    bundle: true,
    format: 'esm',
    write: false,
    plugins: [
      {
        name: 'bug',
        setup: ({ onLoad }) =>
          onLoad({ filter: /\.ts$/ }, (loaded) => (loaded.path === path ? { contents, loader: 'ts' } : null)),
      },
    ],
  });
  return await import(`data:text/javascript;base64,${Buffer.from(outputFiles[0]?.text ?? '').toString('base64')}`);
}
