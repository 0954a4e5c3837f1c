import { expect, test } from 'vitest';
import type { Job, Work } from '../../src/store/background/job.ts';
import { Pace } from '../../src/store/background/pace.ts';
import { BACKLOG_MAX, Indexer } from '../../src/store/names/indexer.ts';
import { ManualClock } from '../support/member/manual-clock.ts';

const STEP_MS = 4;
const STEP_REGISTERS = 4_096;

/** A store in which every step of background work takes the same time. */
class World {
  readonly clock = new ManualClock();
  readonly commits = { finished: { commit: 0, checksum: 0, registers: 0 } };
  readonly pace = new Pace(this.commits, this.clock);
  readonly index = { backlog: 0, build: () => this.#build() };
  readonly indexer = new Indexer(this.index, this.pace);
  workedMs = 0;

  /** Wakes a job that has the claim of the eraser, and never ends. */
  startJob(changes: Partial<Job> = {}): Job {
    const claim = { isLoad: ({ commits }: { commits: number }) => commits > 0, percentUnderLoad: 4, isBehind: false };
    const job = { ...claim, hasWork: true, gatherMs: 0, pass: () => this.#forever(), onFailure() {}, ...changes };
    this.pace.wake(job);
    return job;
  }

  save(registers: number): void {
    const { finished } = this.commits;
    this.commits.finished = { ...finished, commit: finished.commit + 1, registers: finished.registers + registers };
    this.index.backlog += registers;
  }

  /** Saves registers in commits at an interval. */
  async write({ perSecond, forMs, everyMs }: { perSecond: number; forMs: number; everyMs: number }, wakes = true) {
    for (let passedMs = 0; passedMs < forMs; passedMs += everyMs) {
      this.save((perSecond * everyMs) / 1_000);
      if (wakes) this.indexer.wake();
      await this.clock.pass(everyMs);
    }
  }

  async *#build(): Work {
    for (let left = this.index.backlog; left > 0; left -= STEP_REGISTERS) {
      await this.#work();
      this.index.backlog -= Math.min(left, STEP_REGISTERS);
      yield Math.min(left, STEP_REGISTERS);
    }
  }

  async *#forever(): Work {
    for (;;) yield await this.#work().then(() => STEP_REGISTERS);
  }

  async #work(): Promise<void> {
    await new Promise<void>((resolve) => this.clock.setTimeout(resolve, STEP_MS));
    this.workedMs += STEP_MS;
  }
}

test('indexing waits for the end of a burst, but not for a backlog of over a million', async () => {
  const world = new World();
  await world.write({ perSecond: 50_000, forMs: 10_000, everyMs: 40 });
  expect([world.index.backlog, world.workedMs]).toEqual([500_000, 0]);
  await world.write({ perSecond: 100_000, forMs: 15_000, everyMs: 40 });
  expect(Math.abs(world.index.backlog - BACKLOG_MAX)).toBeLessThanOrEqual(25_000);
  await world.clock.pass(5_000);
  expect(world.index.backlog).toBe(0);
});

test('indexing stops soon after a burst begins', async () => {
  const world = new World();
  world.save(900_000);
  world.indexer.wake();
  await world.clock.pass(700);
  await world.write({ perSecond: 20_000, forMs: 200, everyMs: 40 });
  const { workedMs } = world;
  await world.write({ perSecond: 20_000, forMs: 2_000, everyMs: 40 });
  expect([workedMs > 0, world.workedMs]).toEqual([true, workedMs]);
});

test('a trickle of writes is indexed in a few steps, and an idle store has no timer', async () => {
  const world = new World();
  await world.write({ perSecond: 1_000, forMs: 5_000, everyMs: 5 });
  expect(world.index.backlog).toBeLessThan(1_000);
  expect(world.workedMs).toBeLessThanOrEqual(10 * STEP_MS);
  await world.clock.pass(2_000);
  expect([world.index.backlog, world.clock.timers]).toEqual([0, 0]);
});

test.each([1, 2])('%i jobs take half of an idle store together', async (jobs) => {
  const world = new World();
  for (let count = 0; count < jobs; count += 1) world.startJob();
  await world.clock.pass(2_000);
  expect(world.workedMs / 2_000).toBeCloseTo(0.5, 1);
});

test('a job has its share under load, and keeps up with the writes if it is behind', async () => {
  const [paced, behind] = [new World(), new World()];
  paced.startJob();
  behind.startJob({ isBehind: true });
  for (const world of [paced, behind]) await world.write({ perSecond: 50_000, forMs: 4_000, everyMs: 4 }, false);
  expect(paced.workedMs / 4_000).toBeCloseTo(0.04, 2);
  expect((behind.workedMs / STEP_MS) * STEP_REGISTERS).toBeGreaterThan(3 * behind.commits.finished.registers);
});

test('a stop waits for the present step, and nothing follows it', async () => {
  const world = new World();
  const job = world.startJob();
  await world.clock.pass(STEP_MS / 2);
  const stopped = world.pace.stop().then(() => world.workedMs);
  await world.clock.pass(STEP_MS);
  world.pace.wake(job);
  expect([await stopped, world.clock.timers]).toEqual([STEP_MS, 0]);
});

test('a job that has failed is told so, and is not woken again', async () => {
  const world = new World();
  const failures: unknown[] = [];
  const pass = async function* (): Work {
    yield await Promise.reject(new Error('unreadable'));
  };
  const job = world.startJob({ pass, onFailure: (error) => failures.push(error) });
  await world.clock.pass(100);
  world.pace.wake(job);
  await world.clock.pass(100);
  expect(failures).toEqual([new Error('unreadable')]);
});
