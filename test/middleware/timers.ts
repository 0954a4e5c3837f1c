import { AsyncResource } from 'node:async_hooks';

/** The delay that the scenarios give to every timeout. No other timer has it, and no run lasts that long. */
export const TIMEOUT_MS = 7_654_321;

/**
 * Collects the timers of timeouts that are set during some work, and fires them afterwards, each in its async context.
 * So a timeout always comes while the handler runs, however busy the machine is.
 */
export async function timeOutAfter(work: () => Promise<unknown>): Promise<void> {
  const { setTimeout: original } = globalThis;
  const due: (() => void)[] = [];
  globalThis.setTimeout = new Proxy(original, {
    apply(_target, _self, args: Parameters<typeof setTimeout>) {
      const timer = original(...args);
      if (args[1] === TIMEOUT_MS) due.push(() => clearTimeout(timer), AsyncResource.bind(args[0]));
      return timer;
    },
  });
  try {
    await work();
  } finally {
    globalThis.setTimeout = original;
  }
  for (const fire of due) fire();
}
