import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { LockHeldError } from '../../../src/recipes/index.ts';
import { createMemoryRegisters, type TestRegisters } from '../../../src/testing/index.ts';
import { stranger, tokenOf } from './calls.ts';
import { namesIn } from './names.ts';

/* Callers of all releases share a lock through these registers. Add samples here, and never change one. */

const NOW_MS = 1893456000000;

/** The registers that the first call of a scope leaves, with its token. */
const SAMPLES = [
  {
    keep: undefined,
    token: 1,
    stored: {
      'accounts._locks.d6453792b05c7dd494eb36d2057259b0.1': '{"id":"a.1","startedMs":1893456000000,"leaseMs":15000}',
      'accounts._locks.d6453792b05c7dd494eb36d2057259b0.1.1': '{"after":0}',
      'accounts._locks.keep': 'forever',
    },
  },
  {
    keep: '1h',
    token: 1893453900000001,
    stored: {
      'accounts._locks.01b8daaa-3cc0-7000-8000-000000000000.d6453792b05c7dd494eb36d2057259b0.1':
        '{"id":"a.1","startedMs":1893456000000,"leaseMs":15000}',
      'accounts._locks.01b8daaa-3cc0-7000-8000-000000000000.d6453792b05c7dd494eb36d2057259b0.1.1':
        '{"id":"a.1","startedMs":1893456000000,"leaseMs":15000,"moves":true}',
      'accounts._locks.01b8dae5-bf20-7000-8000-000000000000.d6453792b05c7dd494eb36d2057259b0.1':
        '{"id":"a.1","startedMs":1893456000000,"leaseMs":15000}',
      'accounts._locks.01b8dae5-bf20-7000-8000-000000000000.d6453792b05c7dd494eb36d2057259b0.1.1': '{"after":0}',
      'accounts._locks.keep': '1h',
    },
  },
];

let registers: TestRegisters;
beforeEach(() => {
  vi.useFakeTimers({ toFake: ['Date'], now: NOW_MS });
  registers = createMemoryRegisters();
});
afterEach(async () => {
  await registers[Symbol.asyncDispose]();
  vi.useRealTimers();
});

describe.each(SAMPLES)('with keep $keep', ({ keep, token, stored }) => {
  test('a lock stores the recorded registers', async () => {
    expect(await tokenOf(registers, { keep })).toBe(token);
    const textOf = async (name: string) => new TextDecoder().decode(await registers.readBytes(name));
    const entryOf = async (name: string) => [name, (await textOf(name)).replace(/"id":"\w+\./, '"id":"a.')];
    expect(Object.fromEntries(await Promise.all((await namesIn(registers)).map(entryOf)))).toEqual(stored);
  });

  test('the recorded registers hold the lock until their release', async () => {
    const write = async (isRelease: boolean) => {
      for (const [name, text] of Object.entries(stored)) {
        if (text.includes('after') === isRelease) await registers.write(name, new TextEncoder().encode(text));
      }
    };
    await write(false);
    await expect(tokenOf(registers, { keep, waitMs: 0 })).rejects.toThrow(LockHeldError);
    await write(true);
    expect(await tokenOf(stranger(registers), { keep, waitMs: 0 })).toBe(token + 1);
  });
});
