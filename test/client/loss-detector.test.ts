import { afterEach, expect, test, vi } from 'vitest';
import { LossDetector } from '../../src/client/decisions/loss-detector.ts';

afterEach(() => void vi.restoreAllMocks());

test('a number skipped across a reconnect dates the loss from the last announcement', () => {
  const now = vi.spyOn(performance, 'now').mockReturnValue(1_000);
  const losses = new LossDetector('a.*');
  losses.lostForMs('a.1', { series: 's', number: 7, suspectedMs: undefined });
  now.mockReturnValue(7_000);
  losses.onReconnect();
  losses.onGap();
  now.mockReturnValue(7_500);
  expect(losses.lostForMs('a.3', { series: 's', number: 9, suspectedMs: undefined })).toBe(6_500);
});

test('each member that is first heard long after a reconnect shows a loss, once', () => {
  const now = vi.spyOn(performance, 'now').mockReturnValue(1_000);
  const losses = new LossDetector('a.b.*');
  const hear = (series: string) => losses.lostForMs('a.b.c', { series, number: 1, suspectedMs: undefined });
  expect(['near', 'far'].map(hear)).toEqual([undefined, undefined]);
  now.mockReturnValue(2_000);
  losses.onReconnect();
  expect(hear('near')).toBeUndefined();
  now.mockReturnValue(7_000);
  expect(losses.onSpread()).toBe(6_000);
  now.mockReturnValue(9_000);
  expect(['near', 'far', 'far', 'new'].map(hear)).toEqual([undefined, 8_000, undefined, 8_000]);
});

test('a second reconnect keeps the start of a loss that no gap has covered yet', () => {
  const now = vi.spyOn(performance, 'now').mockReturnValue(1_000);
  const losses = new LossDetector('a.*');
  losses.onReconnect();
  now.mockReturnValue(2_000);
  losses.lostForMs('a.1', { series: 's', number: 1, suspectedMs: undefined });
  losses.onReconnect();
  now.mockReturnValue(7_000);
  expect(losses.onSpread()).toBe(6_000);
});
