import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { RegisterClient } from '../../../src/index.ts';
import { Cell, UniqueKeys } from '../../../src/recipes/index.ts';
import { createMemoryRegisters } from '../../../src/testing/index.ts';

/** The name and the text of each register that the calls of the first test wrote, when these recipes were new. */
const RECORDED: Record<string, string> = JSON.parse(
  readFileSync(new URL('cells/registers.json', import.meta.url), 'utf8'),
);

const open = (registers: RegisterClient) => ({
  limits: new Cell(registers, 'config.limits'),
  flag: new Cell(registers, 'config.flag'),
  users: new UniqueKeys(registers, 'users', { secret: 'pepper' }),
  slugs: new UniqueKeys(registers, 'slugs'),
});

test('cells and unique keys write the recorded registers', async () => {
  await using registers = createMemoryRegisters({ timeoutMs: 60_000 });
  const { limits, flag, users, slugs } = open(registers);
  await limits.set({ rate: 100 });
  await limits.set({ rate: 200 });
  await flag.set(true);
  await flag.delete();
  await users.set('account-17', ['name:ada', 'email:ada@example.com']);
  await users.set('account-17', ['name:ada', 'email:ada@example.org']);
  await slugs.set('post-1', ['grüße \ud800']);
  const written: Record<string, string> = {};
  for await (const { name } of registers.list())
    written[name] = String(Buffer.from((await registers.readBytes(name)) ?? []));
  expect(written).toEqual(RECORDED);
});

test('cells and unique keys read the recorded registers', async () => {
  await using registers = createMemoryRegisters({ timeoutMs: 60_000 });
  for (const [name, text] of Object.entries(RECORDED)) await registers.write(name, Buffer.from(text));
  const { limits, flag, users, slugs } = open(registers);
  expect(await limits.get()).toEqual({ version: 2, value: { rate: 200 } });
  expect(await flag.get()).toEqual({ version: 2, value: undefined });
  const owners = ['name:ada', 'email:ada@example.com', 'email:ada@example.org'].map((key) => users.ownerOf(key));
  expect(await Promise.all(owners)).toEqual(['account-17', undefined, 'account-17']);
  expect(await slugs.ownerOf('grüße \ud800')).toBe('post-1');
});
