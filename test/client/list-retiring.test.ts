import { expect, test, vi } from 'vitest';
import { createMemoryRegisters } from '../../src/testing/index.ts';

test.each([undefined, 1, 5])(
  'a list with values has the version that replaces one before its value is read (limit: %s)',
  async (limit) => {
    await using registers = createMemoryRegisters({ timeoutMs: 60_000 });
    await registers.write('prices.v99', 5);
    const find = registers.find.bind(registers);
    vi.spyOn(registers, 'find').mockImplementationOnce(async (...call) => {
      await registers.write('prices.v100', 6);
      await registers.retire('prices', { before: 'v100' });
      return await find(...call);
    });
    const listed: unknown[] = [];
    for await (const { name, value } of registers.list('prices.*', { values: true, limit })) listed.push([name, value]);
    expect(listed).toEqual([['prices.v100', 6]]);
  },
);
