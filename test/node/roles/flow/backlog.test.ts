import { expect, test } from 'vitest';
import { Backlog } from '../../../../src/node/roles/flow/backlog.ts';
import { ManualClock } from '../../../support/member/manual-clock.ts';

const WAIT_MS = 750;

/** The time after which an operation is given up. */
const TIMEOUT_MS = 1_500;

/** A member that carries out a number of operations in a millisecond. All that are carried out in `batchMs` end together. */
function world(batchMs = 1) {
  const clock = new ManualClock();
  const backlog = new Backlog(clock, () => WAIT_MS);
  /** When each operation that is under way began. */
  const begunMs: number[] = [];
  let [carriedOut, nowMs] = [0, 0];
  const end = (count: number, isFinished: boolean) => {
    for (const _ of begunMs.splice(0, count)) backlog.end(isFinished);
  };
  /** Offers a number of operations in each millisecond for a while. @returns how many were taken. */
  const run = (forMs: number, offered: number, capacity: number) => {
    let taken = 0;
    for (const endMs = nowMs + forMs; nowMs < endMs; ) {
      for (let each = 0; each < offered && backlog.hasRoom(); each += 1) {
        backlog.begin();
        begunMs.push(nowMs);
        taken += 1;
      }
      clock.step(1);
      nowMs += 1;
      carriedOut = Math.min(begunMs.length, carriedOut + capacity);
      if (nowMs % batchMs > 0) continue;
      end(carriedOut, true);
      carriedOut = 0;
      const inTime = begunMs.findIndex((ms) => nowMs - ms < TIMEOUT_MS);
      end(inTime < 0 ? begunMs.length : inTime, false);
    }
    return taken;
  };
  return { run, count: () => begunMs.length };
}

test('a burst after calm is taken whole', () => {
  const { run } = world();
  run(500, 1, 20);
  expect(run(1, 20_000, 20)).toBe(20_000);
});

test('after a calm, clients with as much under way as finishes in time are never refused', () => {
  const { run, count } = world(150);
  run(10_000, 0, 10);
  for (let ms = 0; ms < 5_000; ms += 1) {
    const missing = 6_400 - count();
    expect(run(1, missing, 10)).toBe(missing);
  }
});

test('a disk that is slow for a second has nobody refused', () => {
  const { run, count } = world(150);
  const refill = (capacity: number) => {
    const missing = 6_400 - count();
    expect(run(1, missing, capacity)).toBe(missing);
  };
  for (const capacity of [20, 1, 20]) for (let ms = 0; ms < 1_000; ms += 1) refill(capacity);
});

test('while a queue stands, the member takes what it finishes in time', () => {
  for (const batchMs of [1, 100]) {
    const { run, count } = world(batchMs);
    run(4_000, 80, 20);
    for (let second = 0; second < 5; second += 1) {
      expect(run(1_000, 80, 20)).toBeGreaterThan(18_000);
      expect(count()).toBeLessThanOrEqual(20 * WAIT_MS * 1.2);
    }
  }
});

test('the limit follows a member that becomes slower, and then faster', () => {
  const { run, count } = world();
  run(4_000, 80, 20);
  run(9_000, 80, 2);
  expect(count()).toBeLessThanOrEqual(2 * WAIT_MS * 1.1);
  run(2_000, 80, 20);
  expect(run(1_000, 80, 20)).toBeGreaterThan(19_000);
});

test('a second after the last refusal, a burst is taken whole again', () => {
  for (const offeredInCalm of [0, 1]) {
    const { run } = world();
    run(4_000, 80, 20);
    run(2_000, offeredInCalm, 20);
    expect(run(1, 20_000, 20)).toBe(20_000);
  }
});

test('what was given up says nothing of the rate, and frees its place', () => {
  const clock = new ManualClock();
  const backlog = new Backlog(clock, () => WAIT_MS);
  for (let each = 0; each < 1_000; each += 1) backlog.begin();
  clock.step(1_500);
  expect(backlog.hasRoom()).toBe(true);
  for (let each = 0; each < 1_000; each += 1) backlog.end(false);
  expect(backlog.hasRoom()).toBe(true);
});
