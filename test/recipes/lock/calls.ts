import { vi } from 'vitest';
import type { RegisterClient } from '../../../src/index.ts';
import { type HeldLock, type LockOptions, withLock } from '../../../src/recipes/index.ts';
import { namesIn } from './names.ts';

export const LOCK = { scope: 'accounts', key: 'ada@example.com' };

/** Returns the same registers as a client that knows no lock, like that of another process. */
export const stranger = (registers: RegisterClient) => registers.typed('elsewhere', ANYTHING);

const ANYTHING = { '~standard': { version: 1, vendor: 'test', validate: (value: unknown) => ({ value }) } } as const;

/** Takes and releases the lock, and returns its token. */
export function tokenOf(registers: RegisterClient, options: Partial<LockOptions> = {}): Promise<number> {
  return withLock(registers, { ...LOCK, ...options }, ({ token }) => token);
}

/** Takes the lock, and holds it until `release`, whatever its signal says. That returns the result or the error. */
export async function hold(registers: RegisterClient, options: Partial<LockOptions> = {}) {
  let end: (result: string) => void = () => undefined;
  let settled: Promise<unknown> = Promise.resolve();
  const { token, signal } = await new Promise<HeldLock>((resolve, reject) => {
    const work = (lock: HeldLock) => {
      resolve(lock);
      return new Promise<string>((given) => {
        end = given;
      });
    };
    settled = withLock(registers, { ...LOCK, ...options }, work).catch((error: unknown) => reject(error) ?? error);
  });
  const release = () => {
    end('done');
    return settled;
  };
  return { token, signal, release };
}

/** Waits until a ticket is taken. */
export function untilTaken(registers: RegisterClient, ticket: number): Promise<void> {
  const isTaken = (name: string) => new RegExp(`[0-9a-f]{32}\\.${ticket}$`).test(name);
  const check = async () => {
    if (!(await namesIn(registers)).some(isTaken)) throw new Error(`Ticket ${ticket} is not taken.`);
  };
  return vi.waitFor(check, { timeout: 60_000, interval: 5 });
}
