import { expect, test } from 'vitest';
import { BadInputError, type RegisterClient } from '../../src/index.ts';
import { runIdempotent } from '../../src/recipes/index.ts';
import { createMemoryRegisters } from '../../src/testing/index.ts';

const pay = (registers: RegisterClient) =>
  runIdempotent(registers, { scope: 'pay', keep: '1d', caller: 'ann', key: 'k', payload: 1 }, () => 'paid');

test.each([{ keep: 'forever' }, { keep: '1h' }, { before: '2026-01-01' }, { keep: '1h', dryRun: true }])(
  'the mark %j is refused for a scope whose keys it would miss',
  async (mark) => {
    await using registers = createMemoryRegisters();
    await registers.write('pay.2020-01', 'foreign');
    await pay(registers);
    const error = await registers.retire('pay', mark).catch((error: unknown) => error);
    expect(error).toBeInstanceOf(BadInputError);
    expect(String(error)).toMatch(/pay\._keys.*Nothing was retired/);
    expect(await registers.read('pay.2020-01')).toBe('foreign');
    await registers.retire('pay._keys', mark);
  },
);

test('a scope with keys can be retired by name, and a mark of its own can be stopped', async () => {
  await using registers = createMemoryRegisters();
  await registers.retire('pay', { keep: '1d' });
  await registers.write('pay._keys.keep', '1d');
  expect(await registers.retire('pay', { keep: 'forever' })).toMatchObject({ isNew: true });
  await registers.retire('pay');
  await registers.retire('pay', { keep: 'forever' });
});
