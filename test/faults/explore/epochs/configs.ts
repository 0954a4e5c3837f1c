import type { EpochSpec, ModelConfig } from './config.ts';

const PLAIN = { decides: false, marks: false, coordinators: [], losesDisks: false, keepsAll: false } as const;

/** An epoch: its members in words, the home first; how often the home fast-proposes; and whose members write. */
export function epoch(members: string | readonly string[], fastAccepts = 1, ...writers: string[]): EpochSpec {
  return { wanted: [members].flat().map((some) => some.split(' ')), fastAccepts, writers };
}

/** A read begins once a value was told, and nothing else happens that is not in the epochs, unless told otherwise. */
export function config(title: string, epochs: readonly EpochSpec[], changed: Partial<ModelConfig> = {}): ModelConfig {
  return { title, epochs, reads: true, ...PLAIN, ...changed };
}

/** Small enough for every run of the tests. */
export const SMALL_CONFIGS: readonly ModelConfig[] = [
  config('the same three', [epoch('a b c', 1, 'b'), epoch('a b c', 1, 'c')]),
  config('c gets a new store', [epoch('a b c', 1, 'c'), epoch('a b c2', 1, 'c2')]),
  config('one becomes three', [epoch('a', 2, 'a'), epoch('a b c', 1, 'b')], { decides: true }),
  config('two coordinators', [epoch('a b c'), epoch(['a b c', 'b a c'])], { coordinators: ['a', 'b'] }),
];

const TOLD = { decides: true };
const MARKED = { marks: true };

/** Each is searched to its end. */
export const WHOLE_CONFIGS: readonly ModelConfig[] = [
  config('the same three', [epoch('a b c', 1, 'b'), epoch('a b c', 1, 'c')], TOLD),
  config('the same three, decisions forgotten', [epoch('a b c', 1, 'b'), epoch('a b c', 1, 'c')], MARKED),
  config('the same three *', [epoch('a b c', 1, 'b'), epoch('a b c', 1, 'c')], { keepsAll: true }),
  config('the same three, two writers before', [epoch('a b c', 1, 'b', 'c'), epoch('a b c', 1)]),
  config('the same three, homes of two lives', [epoch('a b c', 2), epoch('a b c', 2, 'b')]),
  config('the home moves', [epoch('a b c', 1, 'b'), epoch('b a c', 1, 'a')], TOLD),
  config('the home moves, decisions forgotten', [epoch('a b c', 1, 'b'), epoch('b a c', 1)], MARKED),
  config('d replaces c', [epoch('a b c', 1, 'b'), epoch('a b d', 1, 'd')], TOLD),
  config('d replaces c, decisions forgotten', [epoch('a b c', 1), epoch('a b d', 1, 'd')], MARKED),
  config('d replaces the home', [epoch('a b c', 1, 'b'), epoch('d b c', 1, 'c')]),
  config('c gets a new store', [epoch('a b c', 1, 'c'), epoch('a b c2', 1, 'c2')], TOLD),
  config('the home gets a new store *', [epoch('a b c', 1, 'a'), epoch('a2 b c', 1, 'a2')], { keepsAll: true }),
  config('the home gets a new store', [epoch('a b c', 2, 'a'), epoch('a2 b c', 1, 'a2')]),
  config('one becomes three', [epoch('a', 2, 'a'), epoch('a b c', 2, 'b')], TOLD),
  config('three become four', [epoch('a b c', 1, 'b'), epoch('a b c d', 1, 'd')]),
  config('three become five', [epoch('a b c', 1, 'b'), epoch('a b c d e', 1, 'd')]),
  config('four become three', [epoch('a b c d', 1, 'b'), epoch('a b c', 1, 'b')]),
  config('five become three', [epoch('a b c d e', 1), epoch('a b c', 1, 'b')]),
  config('three become one', [epoch('a b c', 1, 'b'), epoch('b', 1, 'b')], TOLD),
  config('the same three, twice', [epoch('a b c', 1, 'b'), epoch('a b c', 1), epoch('a b c', 1)], MARKED),
  config('the same three, then the home moves', [
    epoch('a b c', 1, 'b'),
    epoch('a b c', 1, 'b'),
    epoch('b a c', 1, 'c'),
  ]),
  config('c leaves and comes back', [epoch('a b c', 1, 'b'), epoch('a b d', 1, 'b'), epoch('a c d', 1, 'c')]),
  config('the home gets a new store, twice', [epoch('a b c', 1, 'b'), epoch('a2 b c', 1), epoch('a3 b c', 1)]),
  config('two coordinators', [epoch('a b c', 1, 'b'), epoch(['a b c', 'b a d'], 1)], { coordinators: ['a', 'b'] }),
  config('two coordinators, decisions forgotten', [epoch('a b c'), epoch(['a b c', 'b a c'])], {
    coordinators: ['a', 'b'],
    ...MARKED,
  }),
];

/** A change of members alone, in which disks are lost. Coordinators may always go back to the present members. */
function change(title: string, before: string, after: string): ModelConfig {
  return config(title, [epoch(before, 0), epoch([after, before], 0)], { reads: false, losesDisks: true });
}

/** From every state of these there must be a way on. */
export const CHANGES: readonly ModelConfig[] = [
  change('the same three', 'a b c', 'a b c'),
  change('d replaces c', 'a b c', 'a b d'),
  change('all three are replaced', 'a b c', 'd e f'),
  change('one becomes three', 'a', 'a b c'),
  change('three become one', 'a b c', 'b'),
  change('three become four', 'a b c', 'a b c d'),
  change('four become three', 'a b c d', 'a b c'),
  change('three become five', 'a b c', 'a b c d e'),
];
