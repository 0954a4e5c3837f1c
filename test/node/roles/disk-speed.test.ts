import { expect, test } from 'vitest';
import { DiskSpeed } from '../../../src/node/roles/disk-speed.ts';

function world() {
  const speed = new DiskSpeed();
  let nowMs = 0;
  /** Saves one fast accept after the other, with a short pause after each. */
  const save = (count: number, tookMs: number, othersMs = Number.POSITIVE_INFINITY) => {
    for (let at = 0; at < count; at += 1) {
      speed.noteSave(nowMs, nowMs + tookMs);
      speed.noteFastAccept(othersMs);
      nowMs += tookMs + 50;
    }
    return [speed.slowMs, speed.isOutpaced];
  };
  return save;
}

test('a disk is slow only once several saves in a row were, for seconds', () => {
  const save = world();
  expect(save(2, 2_500, 5)).toEqual([0, false]);
  save(1, 5);
  expect(save(6, 450)).toEqual([0, false]);
  expect(save(1, 450)).toEqual([450, false]);
});

test('a slow disk is outpaced only by others that are much quicker, several times in a row', () => {
  const save = world();
  expect(save(20, 450, 200)).toEqual([450, false]);
  expect([save(2, 450, 25), save(1, 450), save(2, 450, 25)].at(-1)).toEqual([450, false]);
  expect(save(1, 450, 25)).toEqual([450, true]);
});

test('the verdict holds until the disk has been clearly quick for seconds', () => {
  const save = world();
  save(20, 450, 25);
  expect(save(100, 80)).toEqual([80, true]);
  expect(save(50, 5)).toEqual([80, true]);
  expect(save(10, 5)).toEqual([0, false]);
});
