import { expect, test } from 'vitest';
import { historyOf } from '../../page/drawing/history.ts';
import { focusAt, spansOf } from '../../page/playing/focus.ts';
import { advanced, Scale } from '../../page/playing/pace.ts';
import { Player } from '../../page/playing/player.ts';
import type { RecordedEvent } from '../../page/recording.ts';
import { duel } from './duel.ts';

const MOMENTS = [0, 1, 2, 60_000];

test('slow motion is as slow as it says, and hurries over what would take longer than a second', () => {
  expect(advanced(MOMENTS, 0, 100, 200)).toBeCloseTo(0.5);
  // A millisecond at 1/1000 would take a second, and a silence of a minute sixteen hours.
  expect(advanced(MOMENTS, 0, 1_000, 1_000)).toBeGreaterThan(1);
  expect(advanced(MOMENTS, 2, 1_000, 1_000)).toBeGreaterThanOrEqual(60_000);
});

test('the scale gives a write room beside a long silence, and finds the moment of each place', () => {
  const scale = new Scale(MOMENTS);
  expect(scale.placeOf(0)).toBe(0);
  expect(scale.placeOf(60_000)).toBe(1);
  expect(scale.placeOf(2)).toBeGreaterThan(0.2);
  for (const atMs of [0.5, 1.7, 30_000]) expect(scale.momentAt(scale.placeOf(atMs))).toBeCloseTo(atMs);
});

test('the picture stays with a write until it has ended, though others begin meanwhile', () => {
  const chosen = (register: string, atMs: number) =>
    ({ type: 'chosen', register, atMs, ballot: '0', value: 'a' }) as const;
  const events = [chosen('a', 1), chosen('b', 2), chosen('a', 3), chosen('b', 4)];
  const spans = spansOf(historyOf(events));
  expect(focusAt(spans, 0.5, undefined)).toBeUndefined();
  expect(focusAt(spans, 2.5, 'a')).toBe('a');
  expect(focusAt(spans, 3.5, 'a')).toBe('b');
  expect(focusAt(spans, 9, 'b')).toBe('b');
});

test('slow motion says how far behind a cluster it is, knows the present, and does not fall behind for good', () => {
  const events: RecordedEvent[] = [{ atMs: 0, type: 'state', member: 'n1', state: 'down' }];
  const listeners: (() => void)[] = [];
  const player = new Player({
    header: { ...duel().header, source: 'live' },
    events,
    actions: [],
    act: () => Promise.resolve(undefined),
    onMore: (listener) => {
      listeners.push(listener);
      return () => undefined;
    },
  });
  const arrive = (event: RecordedEvent) => {
    events.push(event);
    for (const listener of listeners) listener();
    player.tick(16);
  };
  arrive({ atMs: 5_000, type: 'state', member: 'n1', state: 'serving' });
  expect([player.frame.value.serving, player.present.value.serving, player.secondsBehind.value]).toEqual([0, 1, 4]);
  arrive({ atMs: 30_000, type: 'counted', members: {} });
  expect([player.frame.value.serving, player.secondsBehind.value]).toEqual([1, 0]);
});
