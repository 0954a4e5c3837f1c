import { expect, onTestFinished, test, vi } from 'vitest';
import { SimulatedStore } from '../../simulation/store.ts';
import { Comparison } from '../comparison.ts';
import { DIFFERENCES, type Double } from '../differences.ts';
import { ALL_SEEDS_MS, seedsOf } from '../seeds.ts';
import { type Bench, memoryBench, simulatedBench, sqliteBench } from './benches.ts';
import { COMMON_LIBERTIES, RARE_LIBERTIES } from './liberties.ts';
import { callStore } from './store-calls.ts';

const OF_SQLITE: ReadonlySet<string> = new Set([...COMMON_LIBERTIES, ...RARE_LIBERTIES]);
/** Timing decides what a crash of SQLite keeps, so its runs go on until they have shown every common liberty. */
const SQLITE_SEEDS_MAX = 40;

async function compare(name: Double, benchOf: (seed: number) => Promise<Bench>): Promise<void> {
  const taken = new Set<string>();
  for (const seed of seedsOf(20)) await callStore(await benchOf(seed), seed, taken);
  const comparison = new Comparison(name);
  for (const liberty of new Set([...OF_SQLITE, ...taken])) {
    const answers = { real: OF_SQLITE.has(liberty), double: taken.has(liberty) };
    comparison.check(`${answers.real ? 'never' : 'also'}: ${liberty}`, answers, ['all seeds']);
  }
  expect(comparison.unseen).toEqual([]);
}

test(
  'the store on SQLite keeps to the port, and takes the listed liberties and no others',
  async () => {
    const taken = new Set<string>();
    const unseen = () => COMMON_LIBERTIES.filter((liberty) => !taken.has(liberty));
    const seeds = seedsOf(4).length;
    for (let seed = 1; seed <= seeds || (unseen().length > 0 && seed <= SQLITE_SEEDS_MAX); seed += 1) {
      await callStore(await sqliteBench(seed), seed, taken);
    }
    expect(unseen()).toEqual([]);
    expect([...taken].filter((liberty) => !OF_SQLITE.has(liberty))).toEqual([]);
  },
  ALL_SEEDS_MS,
);

test.each([
  ['store in memory', memoryBench],
  ['simulated store', simulatedBench],
] as const)('the %s keeps to the port, and takes the liberties of SQLite but for those listed', compare, ALL_SEEDS_MS);

test('the simulated store may not be kinder than SQLite', () => {
  expect(Object.keys(DIFFERENCES['simulated store']).filter((topic) => topic.startsWith('never'))).toEqual([]);
});

const { noteFollowed, markDecided, save } = SimulatedStore.prototype;

type Planted = Partial<SimulatedStore> & ThisType<SimulatedStore>;

const PLANTED: readonly (readonly [name: string, finding: RegExp, planted: Planted])[] = [
  [
    'shows a noted position only after a restart',
    /^followed/,
    {
      noteFollowed(member, followed) {
        const shown = this.followed.get(member);
        noteFollowed.call(this, member, followed);
        if (shown === undefined) this.followed.delete(member);
        else this.followed.set(member, shown);
      },
    },
  ],
  [
    'never writes a position to its disk',
    /^never: a position outlasts/,
    {
      noteFollowed(member, followed) {
        this.followed.set(member, followed);
      },
    },
  ],
  ['never shows a mark, and so loses none', /^never: .* mark/, { markDecided: () => undefined }],
  [
    'takes every vote for a decision',
    /decided|^recall|^namesAfter/,
    {
      async save(changes) {
        await save.call(this, changes);
        markDecided.call(
          this,
          changes.map(({ name }) => name),
        );
      },
    },
  ],
  [
    'resolves a save before it is on disk',
    /save|^load/,
    {
      async save(changes) {
        save.call(this, changes).catch(() => undefined);
      },
    },
  ],
  ['lists no undecided registers', /^listUndecided/, { listUndecided: async () => [] }],
  ['does not write the counts of peers', /^the commits of n/, { flushPeers: async () => undefined }],
];

test.each(PLANTED)(
  'the suite finds a simulated store that %s',
  async (_, finding, planted) => {
    onTestFinished(() => void vi.restoreAllMocks());
    for (const [method, mistaken] of Object.entries(planted)) {
      vi.spyOn(SimulatedStore.prototype, method as 'save').mockImplementation(mistaken as SimulatedStore['save']);
    }
    await expect(compare('simulated store', simulatedBench)).rejects.toThrow(finding);
  },
  ALL_SEEDS_MS,
);
