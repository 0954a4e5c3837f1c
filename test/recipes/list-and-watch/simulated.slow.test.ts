import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';
import { beforeEach, expect, test, vi } from 'vitest';
import type { listAndWatch } from '../../../src/recipes/list-and-watch/list-and-watch.ts';
import { sample } from '../../support/long.ts';
import { CATCHES_UP, GETS_ALL, GETS_ONCE, play, SETTINGS, type Setting } from './run.ts';

const SOURCE = join(import.meta.dirname, '../../../src/recipes/list-and-watch');
const SEEDS = Array.from({ length: 10 }, (_, at) => at + 1);
const CASES = Object.keys(SETTINGS).flatMap((setting) => SEEDS.map((seed) => [setting as Setting, seed] as const));

// A run whose first list meets an outage warns of it.
beforeEach(() => {
  const warnings = vi.spyOn(process, 'emitWarning').mockReturnValue();
  return () => warnings.mockRestore();
});

test.each(sample(CASES, 1))(
  'a loop %s misses nothing under faults and retirement, with seed %i',
  async (setting, seed) => {
    const { violations, items } = await play(seed, setting);
    expect(violations).toEqual([]);
    expect(items).toBeGreaterThan(30);
  },
);

/** A name, the setting and the property that show it, and an edit: a file, a text that it has once, and its replacement. */
type SeededBug = readonly [string, Setting, string, file: string, from: string, to: string];

const SCHEDULE = 'list-schedule.ts';
const SEEDED_BUGS: readonly SeededBug[] = [
  ['no list at the interval', 'without a stream', GETS_ALL, SCHEDULE, 'this.#relistMs;', 'Infinity;'],
  ['no list after a gap', 'with only the gaps of reconnects', GETS_ALL, SCHEDULE, ' && this.#hasStream', ''],
  [
    'no list once the stream has begun',
    'with a stream',
    GETS_ALL,
    SCHEDULE,
    'this.hasten();',
    'if (!this.#hasStream) this.hasten();',
  ],
  [
    'a stream whose decisions are dropped',
    'with a stream',
    GETS_ALL,
    'news.ts',
    "await this.#put({ ...decided, type: 'decided' });",
    '',
  ],
  [
    'a stream whose end goes unnoticed',
    'with a stream that is forbidden later',
    GETS_ALL,
    'news.ts',
    'if (hasBegun) await',
    'if (false) await',
  ],
  [
    'a failed read that counts as retired',
    'without a stream',
    CATCHES_UP,
    'known-names.ts',
    '!RetiredError.is(read.error)',
    'false',
  ],
  ['a list that forgets live names', 'without a stream', GETS_ONCE, 'known-names.ts', 'this.add(name);', ';'],
];

async function loopWith([, , , file, from, to]: SeededBug): Promise<typeof listAndWatch> {
  const path = join(SOURCE, file);
  const contents = readFileSync(path, 'utf8').replace(from, to);
  const { outputFiles } = await build({
    entryPoints: [join(SOURCE, 'list-and-watch.ts')],
    bundle: true,
    format: 'esm',
    write: false,
    plugins: [
      {
        name: 'seeded-bug',
        setup: ({ onLoad }) =>
          onLoad({ filter: /\.ts$/ }, (loaded) => (loaded.path === path ? { contents, loader: 'ts' } : null)),
      },
    ],
  });
  const code = Buffer.from(outputFiles[0]?.text ?? '').toString('base64');
  return (await import(`data:text/javascript;base64,${code}`)).listAndWatch;
}

test.each(sample(SEEDED_BUGS, 1))('the checker finds %s', async (...bug) => {
  const [, setting, property] = bug;
  const loop = await loopWith(bug);
  let violations: string[] = [];
  for (let seed = 1; seed <= 25 && !violations.includes(property); seed += 1)
    ({ violations } = await play(seed, setting, loop));
  expect(violations).toContain(property);
});

test.each(SEEDED_BUGS)('the seeded bug "%s" still fits the recipe', (...[, , , file, from]) => {
  expect(readFileSync(join(SOURCE, file), 'utf8').split(from)).toHaveLength(2);
});
