import { expect, onTestFinished, test, vi } from 'vitest';
import { z } from 'zod';
import { BadInputError, ValueError } from '../../../src/index.ts';
import { UniqueKeys } from '../../../src/recipes/index.ts';
import { createMemoryRegisters } from '../../../src/testing/index.ts';

function start(options?: Parameters<typeof createMemoryRegisters>[0]) {
  const registers = createMemoryRegisters({ timeoutMs: 60_000, ...options });
  onTestFinished(async () => await registers[Symbol.asyncDispose]());
  const users = new UniqueKeys(registers, 'users');
  const ownersOf = (...keys: string[]) => Promise.all(keys.map((key) => users.ownerOf(key)));
  const stored = async () => {
    const lines: string[] = [];
    for await (const { name } of registers.list())
      lines.push(`${name} ${Buffer.from((await registers.readBytes(name)) ?? [])}`);
    return lines;
  };
  return { registers, users, ownersOf, stored };
}

test('an owner gets all of its keys or none, and frees its earlier ones', async () => {
  const { users, ownersOf } = start();
  expect(await users.set('ann', ['a', 'b', 'a'])).toEqual({ isOurs: true });
  expect(await users.set('bob', ['c'])).toEqual({ isOurs: true });
  expect(await users.set('bob', ['d', 'b'])).toEqual({ isOurs: false, key: 'b', owner: 'ann' });
  expect(await ownersOf('a', 'b', 'c', 'd')).toEqual(['ann', 'ann', 'bob', undefined]);
  expect(await users.set('ann', ['a', 'd'])).toEqual({ isOurs: true });
  expect(await users.set('bob', ['b'])).toEqual({ isOurs: true });
  await users.release('ann');
  expect(await ownersOf('a', 'b', 'c', 'd')).toEqual([undefined, 'bob', undefined, undefined]);
});

test('of owners that want the same keys in any order, one gets them', async () => {
  const { users, ownersOf } = start();
  const owners = [...'abcdefgh'];
  const outcomes = await Promise.all(owners.map((owner, at) => users.set(owner, at % 2 ? ['x', 'y'] : ['y', 'x'])));
  const winners = owners.filter((_, at) => outcomes[at]?.isOurs);
  expect([...winners, ...winners]).toEqual(await ownersOf('x', 'y'));
});

test('a key is any text, and no name or value shows it', async () => {
  const { users, ownersOf, stored } = start();
  const keys = [
    '',
    ' ',
    '\ud800',
    '\ud801',
    '\ufffd',
    'é',
    'e\u0301',
    '__proto__',
    'ada@example.com',
    'z'.repeat(100_000),
  ];
  const owners = keys.map((_, at) => `\udc00 ${at}`);
  for (const [at, key] of keys.entries()) expect(await users.set(owners[at] ?? '', [key])).toEqual({ isOurs: true });
  expect(await ownersOf(...keys)).toEqual(owners);
  expect((await stored()).join()).not.toMatch(/example|zzz|proto/);
});

test.each([1, 2, 3])(
  'a crash at write %i of a change keeps the old keys, and leaves the new ones free',
  async (fatal) => {
    const { registers, users, ownersOf } = start();
    await users.set('ann', ['old']);
    const write = registers.write.bind(registers);
    let writes = 0;
    vi.spyOn(registers, 'write').mockImplementation((...given) =>
      ++writes === fatal ? Promise.reject(new Error('crash')) : write(...given),
    );
    await expect(users.set('ann', ['x', 'y'])).rejects.toThrow('crash');
    expect(await ownersOf('old', 'x', 'y')).toEqual(['ann', undefined, undefined]);
    expect(await users.set('bob', ['x', 'y'])).toEqual({ isOurs: true });
    expect(await ownersOf('old', 'x', 'y')).toEqual(['ann', 'bob', 'bob']);
  },
);

test('a write that arrives after a release takes no key', async () => {
  const { registers, users, ownersOf } = start();
  const write = registers.write.bind(registers);
  let late: (() => Promise<unknown>) | undefined;
  vi.spyOn(registers, 'write').mockImplementation((...given) => {
    if (late !== undefined || !given[0].includes('.owners.')) return write(...given);
    late = () => write(...given);
    return Promise.reject(new Error('no answer'));
  });
  await expect(users.set('ann', ['x'])).rejects.toThrow('no answer');
  await users.release('ann');
  expect(await late?.()).toMatchObject({ outcome: 'lost' });
  expect(await ownersOf('x')).toEqual([undefined]);
});

test('a scope refuses another secret, and a read fixes none', async () => {
  const { registers, users, stored } = start();
  expect(await users.ownerOf('x')).toBeUndefined();
  await new UniqueKeys(registers, 'users', { secret: 'one' }).set('ann', ['x']);
  const before = await stored();
  for (const other of [users, new UniqueKeys(registers, 'users', { secret: 'two' })]) {
    for (const call of [() => other.ownerOf('x'), () => other.set('bob', ['x']), () => other.release('ann')])
      await expect(call).rejects.toThrow('The option secret differs');
  }
  expect(await stored()).toEqual(before);
  expect(await new UniqueKeys(registers, 'users', { secret: 'one' }).ownerOf('x')).toBe('ann');
});

test('neither a codec nor a schema touches the records', async () => {
  const { registers, users } = start({ codec: { encode: () => Uint8Array.of(1), decode: () => 1 } });
  await new UniqueKeys(registers.typed('users', z.never()), 'users').set('ann', ['x']);
  expect(await users.ownerOf('x')).toBe('ann');
});

test.each([
  ['keys', 'by hand'],
  ['keys', { owner: 'ann', version: 9 }],
  ['owners', []],
  ['owners', { hash: 'text' }],
])('a foreign value among the %s is a ValueError: %j', async (kind, value) => {
  const { registers, users, stored } = start();
  await users.set('ann', ['x']);
  const [name = ''] = (await stored()).find((line) => line.includes(`.${kind}.`))?.split(' ') ?? [];
  await registers.write(name.replace(/1$/, '2'), value);
  await expect(users.ownerOf('x')).rejects.toThrow(ValueError);
  await expect(users.set('bob', ['x'])).rejects.toThrow(ValueError);
});

test('bad arguments are refused before anything is written, and no error shows a key or a secret', async () => {
  const { registers, users, stored } = start();
  const bad = (value: unknown) => value as never;
  const calls = [
    () => new UniqueKeys(bad(undefined), 'users'),
    () => new UniqueKeys(registers, 'u'.repeat(159)),
    () => new UniqueKeys(registers, 'a b').set('ann', ['x']),
    () => new UniqueKeys(registers, 'users', bad('hidden')),
    ...[undefined, '', 7].map((secret) => () => new UniqueKeys(registers, 'users', { secret: bad(secret) })),
    ...['', 'undefined', 17, undefined].map((owner) => () => users.set(bad(owner), ['x'])),
    ...['hidden', [7], Array(1), [...Array(101).keys()].map(String)].map((keys) => () => users.set('ann', bad(keys))),
    () => users.set('ann', ['x'], { signal: bad(1) }),
    () => users.release(bad(null)),
    () => users.ownerOf(bad(undefined)),
  ];
  const refusal = { code: BadInputError.code, message: expect.not.stringContaining('hidden') };
  for (const call of calls) await expect(async () => await call(), String(call)).rejects.toMatchObject(refusal);
  expect(await stored()).toEqual([]);
  expect(await new UniqueKeys(registers, 'u'.repeat(158)).set('ann', ['x'])).toEqual({ isOurs: true });
});
