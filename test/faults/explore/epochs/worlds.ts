import type { EpochSpec, WorldSpec } from './world.ts';

const PLAIN = { decides: false, marks: false, coordinators: [], losesDisks: false, keepsAll: false } as const;

/** An epoch: its members in words, the home first; how often the home opens; and whose members write. */
export function epoch(members: string | readonly string[], openings = 1, ...writers: string[]): EpochSpec {
  return { wanted: [members].flat().map((some) => some.split(' ')), openings, writers };
}

/** A read begins once a value was told, and nothing else happens that is not in the epochs, unless told otherwise. */
export function world(title: string, epochs: readonly EpochSpec[], changed: Partial<WorldSpec> = {}): WorldSpec {
  return { title, epochs, reads: true, ...PLAIN, ...changed };
}

/** Small enough for every run of the tests. */
export const SMALL_WORLDS: readonly WorldSpec[] = [
  world('the same three', [epoch('a b c', 1, 'b'), epoch('a b c', 1, 'c')]),
  world('c gets a new store', [epoch('a b c', 1, 'c'), epoch('a b c2', 1, 'c2')]),
  world('one becomes three', [epoch('a', 2, 'a'), epoch('a b c', 1, 'b')], { decides: true }),
  world('two coordinators', [epoch('a b c'), epoch(['a b c', 'b a c'])], { coordinators: ['a', 'b'] }),
];

const TOLD = { decides: true };
const MARKED = { marks: true };

/** Each is searched to its end. */
export const WHOLE_WORLDS: readonly WorldSpec[] = [
  world('the same three', [epoch('a b c', 1, 'b'), epoch('a b c', 1, 'c')], TOLD),
  world('the same three, decisions forgotten', [epoch('a b c', 1, 'b'), epoch('a b c', 1, 'c')], MARKED),
  world('the same three *', [epoch('a b c', 1, 'b'), epoch('a b c', 1, 'c')], { keepsAll: true }),
  world('the same three, two writers before', [epoch('a b c', 1, 'b', 'c'), epoch('a b c', 1)]),
  world('the same three, homes of two lives', [epoch('a b c', 2), epoch('a b c', 2, 'b')]),
  world('the home moves', [epoch('a b c', 1, 'b'), epoch('b a c', 1, 'a')], TOLD),
  world('the home moves, decisions forgotten', [epoch('a b c', 1, 'b'), epoch('b a c', 1)], MARKED),
  world('d replaces c', [epoch('a b c', 1, 'b'), epoch('a b d', 1, 'd')], TOLD),
  world('d replaces c, decisions forgotten', [epoch('a b c', 1), epoch('a b d', 1, 'd')], MARKED),
  world('d replaces the home', [epoch('a b c', 1, 'b'), epoch('d b c', 1, 'c')]),
  world('c gets a new store', [epoch('a b c', 1, 'c'), epoch('a b c2', 1, 'c2')], TOLD),
  world('the home gets a new store *', [epoch('a b c', 1, 'a'), epoch('a2 b c', 1, 'a2')], { keepsAll: true }),
  world('the home gets a new store', [epoch('a b c', 2, 'a'), epoch('a2 b c', 1, 'a2')]),
  world('one becomes three', [epoch('a', 2, 'a'), epoch('a b c', 2, 'b')], TOLD),
  world('three become four', [epoch('a b c', 1, 'b'), epoch('a b c d', 1, 'd')]),
  world('three become five', [epoch('a b c', 1, 'b'), epoch('a b c d e', 1, 'd')]),
  world('four become three', [epoch('a b c d', 1, 'b'), epoch('a b c', 1, 'b')]),
  world('five become three', [epoch('a b c d e', 1), epoch('a b c', 1, 'b')]),
  world('three become one', [epoch('a b c', 1, 'b'), epoch('b', 1, 'b')], TOLD),
  world('the same three, twice', [epoch('a b c', 1, 'b'), epoch('a b c', 1), epoch('a b c', 1)], MARKED),
  world('the same three, then the home moves', [
    epoch('a b c', 1, 'b'),
    epoch('a b c', 1, 'b'),
    epoch('b a c', 1, 'c'),
  ]),
  world('c leaves and comes back', [epoch('a b c', 1, 'b'), epoch('a b d', 1, 'b'), epoch('a c d', 1, 'c')]),
  world('the home gets a new store, twice', [epoch('a b c', 1, 'b'), epoch('a2 b c', 1), epoch('a3 b c', 1)]),
  world('two coordinators', [epoch('a b c', 1, 'b'), epoch(['a b c', 'b a d'], 1)], { coordinators: ['a', 'b'] }),
  world('two coordinators, decisions forgotten', [epoch('a b c'), epoch(['a b c', 'b a c'])], {
    coordinators: ['a', 'b'],
    ...MARKED,
  }),
];

/** A change of members alone, in which disks are lost. Coordinators may always go back to the present members. */
function change(title: string, before: string, after: string): WorldSpec {
  return world(title, [epoch(before, 0), epoch([after, before], 0)], { reads: false, losesDisks: true });
}

/** From every state of these there must be a way on. */
export const CHANGES: readonly WorldSpec[] = [
  change('the same three', 'a b c', 'a b c'),
  change('d replaces c', 'a b c', 'a b d'),
  change('all three are replaced', 'a b c', 'd e f'),
  change('one becomes three', 'a', 'a b c'),
  change('three become one', 'a b c', 'b'),
  change('three become four', 'a b c', 'a b c d'),
  change('four become three', 'a b c d', 'a b c'),
  change('three become five', 'a b c', 'a b c d e'),
];
