import type { Registers } from '../index.ts';
import { delayDisposal } from './doubles.ts';

export const TIMER_MS_MAX = 2_147_483_647;

interface Call {
  /** The middleware or the recipe that serves it. */
  readonly owner: object;
  /** Ends the wait for it. It keeps the process alive only once somebody waits. */
  readonly timer: ReturnType<typeof setTimeout>;
}

/** The calls in progress on each client, by their ends. */
const inProgress = new WeakMap<Registers, Map<Promise<void>, Call>>();

/** Waits for the calls in progress of one owner, or of all. */
export async function drain(registers: Registers, owner?: object): Promise<void> {
  const calls = [...(inProgress.get(registers) ?? [])].filter(([, call]) => call.owner === (owner ?? call.owner));
  for (const [, { timer }] of calls) timer.ref?.();
  await Promise.all(calls.map(([ended]) => ended));
}

/** Does work that `drain` and the disposal of the registers wait for, for `limitMs` at most. */
export async function tracked<Result>(
  registers: Registers,
  owner: object,
  limitMs: number,
  work: () => Promise<Result>,
): Promise<Result> {
  const calls = inProgress.get(registers) ?? new Map<Promise<void>, Call>();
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
  inProgress.set(registers, calls.set(ended, { owner, timer }));
  delayDisposal(registers, ended);
  try {
    return await work();
  } finally {
    end();
  }
}
