import { expect } from 'vitest';
import type { Registers } from '../../src/client/index.ts';

/** New members that share the processors with other tests carry out this many writes within one attempt. */
const WRITES_AT_ONCE = 200;

/** Writes new registers for a test that is not about load. */
export async function fill(
  registers: Registers,
  names: readonly string[],
  valueFor: (name: string) => unknown = (name) => name,
): Promise<void> {
  for (let from = 0; from < names.length; from += WRITES_AT_ONCE) {
    const writes = names.slice(from, from + WRITES_AT_ONCE).map((name) => registers.write(name, valueFor(name)));
    for (const { outcome } of await Promise.all(writes)) expect(outcome).toBe('won');
  }
}
