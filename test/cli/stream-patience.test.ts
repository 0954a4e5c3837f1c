import { ErrorCode, NatsError } from 'nats';
import { expect, onTestFinished, test, vi } from 'vitest';
import { untilAnswered } from '../../src/cli/stream/patience.ts';

test('a command that gives up on a silent stream warns against starting empty NATS servers', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const failure = untilAnswered(() => Promise.reject(NatsError.errorForCode(ErrorCode.Timeout))).catch(String);
  await vi.runAllTimersAsync();
  expect(await failure).toMatch(/did not answer for 60 s.*do not start empty ones.*#most-members-are-lost/);
});
