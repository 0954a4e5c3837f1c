import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Pace } from '../../src/store/background/pace.ts';
import { damagedBlock } from '../../src/store/failures.ts';
import type { Block } from '../../src/store/journal/block.ts';
import { ScanPositionFile } from '../../src/store/journal/scan-position.ts';
import { Scanner } from '../../src/store/journal/scanner.ts';
import { ManualClock } from '../support/member/manual-clock.ts';
import { accepted, change, freshDirectory, freshStore, openWithParts } from './world.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;

/** A journal of small blocks, in which each step takes the same time. */
class World {
  readonly clock = new ManualClock();
  readonly commits = { finished: { commit: 0, checksum: 0, registers: 0 } };
  /** The ranges of commits that were read, and the positions that were saved. */
  readonly reads: { after: number; upTo: number }[] = [];
  readonly saved: number[] = [];
  readonly failures: unknown[] = [];
  onRead: (after: number, upTo: number) => void = () => undefined;
  readonly #stepMs: number;
  #pace: Pace | undefined;

  constructor(commits: number, stepMs: number) {
    this.commits.finished.commit = commits;
    this.#stepMs = stepMs;
  }

  get readUpTo(): number {
    return this.reads.at(-1)?.upTo ?? 0;
  }

  /** Starts the scan of a new process. */
  restart(): Scanner {
    void this.#pace?.stop();
    const { clock, commits, saved, failures } = this;
    const scanner = new Scanner({
      journal: { countWithin: async (_, limit) => limit, next: (...range) => this.#next(...range) },
      commits,
      positions: { read: async () => saved.at(-1) ?? 0, write: async (after) => void saved.push(after) },
      clock,
      fail: (error) => failures.push(error),
    });
    this.#pace = new Pace(commits, clock);
    this.#pace.wake(scanner);
    return scanner;
  }

  async #next(after: number, to: number, limit: number): Promise<Block[]> {
    const upTo = Math.min(to, after + limit);
    await new Promise<void>((resolve) => this.clock.setTimeout(resolve, this.#stepMs));
    this.onRead(after, upTo);
    this.reads.push({ after, upTo });
    const bytes = Buffer.alloc(100);
    return Array.from({ length: upTo - after }, (_, at) => ({ commit: after + at + 1, bytes }) as Block);
  }
}

test('a pass reads every commit once, and the next one follows after an hour', async () => {
  const world = new World(5_000, 1);
  world.restart();
  await world.clock.pass(HOUR_MS);
  expect(world.reads.map(({ after }) => after)).toEqual([0, ...world.reads.slice(0, -1).map(({ upTo }) => upTo)]);
  expect([world.readUpTo, world.saved]).toEqual([5_000, []]);
  world.commits.finished.commit = 6_000;
  world.reads.length = 0;
  await world.clock.pass(MINUTE_MS);
  expect([world.reads[0]?.after, world.readUpTo]).toEqual([0, 6_000]);
});

test('an empty journal is not read', async () => {
  const world = new World(0, 1);
  world.restart();
  await world.clock.pass(MINUTE_MS);
  expect([world.reads, world.saved]).toEqual([[], []]);
});

test('the scan takes 0.25 % of the time of an idle store', async () => {
  const world = new World(10_000_000, 5);
  world.restart();
  await world.clock.pass(100_000);
  expect((world.reads.length * 5) / 100_000).toBeCloseTo(0.0025, 3);
});

test('however long a step takes, the next one follows within ten seconds', async () => {
  const world = new World(10_000_000, 2_000);
  world.restart();
  await world.clock.pass(2 * MINUTE_MS);
  expect(world.reads).toHaveLength(10);
});

test('a pass ends although no process lives long enough for one, and the next process begins another', async () => {
  const world = new World(80_000, 5);
  for (let starts = 0; starts < 4 && world.saved.at(-1) !== 0; starts += 1) {
    world.restart();
    await world.clock.pass(90_000);
  }
  expect(world.readUpTo).toBe(80_000);
  expect(world.reads.filter(({ after }) => after === 0)).toHaveLength(1);
  expect(world.saved).toEqual([expect.any(Number), expect.any(Number), expect.any(Number), 0]);
});

test('a long pass saves its position again and again', async () => {
  const world = new World(10_000_000, 5);
  world.restart();
  await world.clock.pass(3.5 * MINUTE_MS);
  expect(world.saved).toHaveLength(3);
});

test.each([100, 101])('position %i, at or beyond the end of the journal, begins a new pass', async (position) => {
  const world = new World(100, 1);
  world.saved.push(position);
  world.restart();
  await world.clock.pass(10_000);
  expect([world.reads[0]?.after, world.readUpTo]).toEqual([0, 100]);
});

test('the scan ends at damage, and the next process finds it with its first step', async () => {
  const world = new World(5_000, 1);
  world.onRead = (after, upTo) => {
    if (after < 3_000 && upTo >= 3_000) throw damagedBlock('Commit 3000 is damaged.', 2_999);
  };
  const scanner = world.restart();
  await world.clock.pass(2 * HOUR_MS);
  expect([scanner.damage, world.saved, world.failures]).toEqual(['Commit 3000 is damaged.', [2_999], []]);
  const next = world.restart();
  await world.clock.pass(1_010);
  expect(next.damage).toBe('Commit 3000 is damaged.');
});

test('the first damage that another reader finds ends the scan, and keeps its position', async () => {
  const world = new World(10_000_000, 5);
  const scanner = world.restart();
  await world.clock.pass(70_000);
  for (const after of [7, 3]) scanner.note(damagedBlock(`After ${after}.`, after));
  const { readUpTo } = world;
  await world.clock.pass(2 * HOUR_MS);
  expect([scanner.damage, world.saved.at(-1), world.readUpTo]).toEqual(['After 7.', 7, readUpTo]);
});

test('any other failure of the disk is one of the store', async () => {
  const world = new World(10, 1);
  world.onRead = () => {
    throw new Error('The disk has failed.');
  };
  const scanner = world.restart();
  await world.clock.pass(2_000);
  expect([scanner.damage, world.failures]).toEqual([undefined, [new Error('The disk has failed.')]]);
});

test('a step ends before large blocks that follow small ones, and has at least one block', async () => {
  const { store, parts } = await openWithParts(await freshStore());
  for (const [at, bytes] of [1, 1, 1, 5_000, 5_000].entries()) {
    await store.save([change(`r.${at}`, accepted(Buffer.alloc(bytes)))]);
  }
  const countAfter = (commit: number, limit: number) => parts.journal.countWithin(commit, limit, 4_000);
  expect([await countAfter(0, 9), await countAfter(0, 2), await countAfter(3, 9)]).toEqual([3, 2, 1]);
});

test('a position counts only for its store, and a file that cannot be read or written costs only time', async () => {
  const directory = await freshDirectory();
  const positions = new ScanPositionFile(directory, 'one');
  await positions.write(7);
  expect([await positions.read(), await new ScanPositionFile(directory, 'other').read()]).toEqual([7, 0]);
  await mkdir(join(directory, 'stele-scan.json.draft'));
  await positions.write(8);
  expect(await positions.read()).toBe(7);
  for (const text of ['', 'null', '{"storeId":"one","after":-1}', '{"storeId":"one","after":"7"}']) {
    await writeFile(join(directory, 'stele-scan.json'), text);
    expect(await positions.read()).toBe(0);
  }
});
