import type { Registers } from '../index.ts';
import { delayDisposal } from './doubles.ts';

export const TIMER_MS_MAX = 2_147_483_647;

/** The calls in progress on each client, with the middleware or the recipe that serves each. */
const inProgress = new WeakMap<Registers, Map<Promise<void>, object>>();

/** Waits for the calls in progress of one owner, or of all. */
export async function drain(registers: Registers, owner?: object): Promise<void> {
  const calls = [...(inProgress.get(registers) ?? [])];
  // The limits of the calls keep no process alive.
  const keepAlive = setTimeout(() => undefined, TIMER_MS_MAX);
  await Promise.all(calls.map(([ended, its]) => (its === (owner ?? its) ? ended : undefined)));
  clearTimeout(keepAlive);
}

/** Does work that `drain` and the disposal of the registers wait for, for `limitMs` at most. */
export async function tracked<Result>(
  registers: Registers,
  owner: object,
  limitMs: number,
  work: () => Promise<Result>,
): Promise<Result> {
  const calls = inProgress.get(registers) ?? new Map<Promise<void>, object>();
  let resolve: () => void;
  const ended = new Promise<void>((given) => {
    resolve = given;
  });
  const end = () => {
    clearTimeout(timer);
    calls.delete(ended);
    resolve();
  };
  const timer = setTimeout(end, Math.min(limitMs, TIMER_MS_MAX));
  timer.unref?.();
  inProgress.set(registers, calls.set(ended, owner));
  delayDisposal(registers, ended);
  try {
    return await work();
  } finally {
    end();
  }
}
