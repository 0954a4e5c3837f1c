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
