import { expect, test } from 'vitest';
import { OpenRequests } from '../../../src/common/timing/open-requests.ts';
import { pauseAfter } from '../../../src/common/timing/pauses.ts';
import { RecentPeak } from '../../../src/common/timing/recent-peak.ts';
import { Window } from '../../../src/common/timing/window.ts';
import { ManualClock } from '../../support/member/manual-clock.ts';

test('a timeout is twice the slowest answer, which fades with time and not with quick answers', () => {
  const clock = new ManualClock();
  const peak = new RecentPeak(clock, 1_000);
  expect(peak.timeoutMs).toBe(0);
  peak.note(400);
  peak.note(1);
  expect(peak.timeoutMs).toBe(800);
  clock.step(2_000);
  expect(peak.timeoutMs).toBe(200);
  peak.note(150);
  expect(peak.timeoutMs).toBe(300);
});

test('a window doubles after a quick step that filled it, up to its limit', () => {
  const window = new Window({ min: 4, max: 12 });
  const sizes = [3, 4, 8].map((used) => {
    window.onQuick(used);
    return window.size;
  });
  expect(sizes).toEqual([4, 8, 12]);
});

test('concurrent slow steps halve a window once, down to its limit', () => {
  const window = new Window({ min: 3, initial: 16 });
  const sizes = [16, 16, 8, 4].map((used) => {
    window.onSlow(used);
    return window.size;
  });
  expect(sizes).toEqual([8, 8, 4, 3]);
});

test('the oldest open request is given up first, and each only once', () => {
  const stopped: number[] = [];
  const requests = new OpenRequests(2);
  for (const number of [1, 2, 3]) requests.add(() => stopped.push(number));
  expect(stopped).toEqual([1]);
  requests.clear();
  requests.clear();
  expect(stopped).toEqual([1, 2, 3]);
});

test('a pause leaves work its share of the time', () => {
  expect([4, 50, 100].map((percent) => pauseAfter(10, percent))).toEqual([240, 10, 0]);
});
