import { onTestFinished, vi } from 'vitest';

/** Catches the warnings of this process until the test ends. Returns a function that lists those with a text. */
export function catchWarnings(): (text: string) => string[] {
  const spy = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
  onTestFinished(() => spy.mockRestore());
  return (text) => spy.mock.calls.map(([warning]) => String(warning)).filter((warning) => warning.includes(text));
}
