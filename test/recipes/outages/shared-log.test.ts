import { afterEach, beforeEach, expect, test } from 'vitest';
import { SharedLog } from '../../../src/recipes/index.ts';
import { createMemoryRegisters, type TestRegisters } from '../../../src/testing/index.ts';

let registers: TestRegisters;
let log: SharedLog<number>;
beforeEach(() => {
  registers = createMemoryRegisters({ timeoutMs: 30_000 });
  log = new SharedLog(registers, 'log');
});
afterEach(() => registers[Symbol.asyncDispose]());

const codeOf = (append: Promise<unknown>) => append.catch(({ code }: { code: string }) => code);
const refuse = (position: number) => registers.failNextWrite({ outcome: 'refused', pattern: `log.${position}` });

test.each([
  ['in an earlier round', 101, 100],
  ['in the same round', 2, 0],
])('an append is unknown, and not refused, if it has written an entry %s', async (_, count, refused) => {
  refuse(refused);
  expect(await codeOf(log.append([...Array(count).keys()]))).toBe('STELE_UNKNOWN');
});

test('an append is unknown if one entry is refused, and another is in doubt', async () => {
  refuse(0);
  registers.failNextWrite({ outcome: 'unknown', takesEffect: true, pattern: 'log.1' });
  expect(await codeOf(log.append([0, 1]))).toBe('STELE_UNKNOWN');
});

test('of appends that share their writes, only those are refused that have written nothing', async () => {
  refuse(0);
  const codes = await Promise.all([0, 1].map((entry) => codeOf(log.append([entry]))));
  expect(codes).toEqual(['STELE_REFUSED', 'STELE_UNKNOWN']);
});
