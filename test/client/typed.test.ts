import { type } from 'arktype';
import * as v from 'valibot';
import { afterAll, beforeAll, beforeEach, describe, expect, expectTypeOf, test } from 'vitest';
import { z } from 'zod';
import { createRegisters, type Registers, ValueError } from '../../src/index.ts';
import { createDecisionPublisher } from '../../src/node/nats/decision-publisher.ts';
import { PATIENT } from '../support/patient.ts';
import { type ServiceWorld, startServiceWorld } from '../support/service-world.ts';

let world: ServiceWorld;
let registers: Registers;
beforeAll(async () => {
  world = await startServiceWorld();
  registers = createRegisters(world.client, PATIENT);
});
afterAll(() => world.close());
beforeEach(() => {
  world.member.decisions.clear();
  world.member.writes.length = 0;
});

interface Order {
  owner: string;
}

describe.each([
  ['zod', () => registers.typed('orders', z.object({ owner: z.string() }))],
  ['valibot', () => registers.typed('orders', v.object({ owner: v.string() }))],
  ['arktype', () => registers.typed('orders', type({ owner: 'string' }))],
])('registers with a type by %s', (_, typed) => {
  test('write and read values of that type', async () => {
    const orders = typed();
    expectTypeOf(orders.read).returns.resolves.toEqualTypeOf<Order | undefined>();
    expectTypeOf(orders.write).parameter(1).toEqualTypeOf<Order>();
    const { outcome, value } = await orders.write('orders.17', { owner: 'alice' });
    expect([outcome, value.owner]).toEqual(['won', 'alice']);
    expect(await orders.read('orders.17')).toEqual({ owner: 'alice' });
    expect(await orders.read('orders.18')).toBeUndefined();
    expect((await orders.waitFor('orders.17')).value.owner).toBe('alice');
  });

  test('end a wait for a register whose value does not fit, because it never will', async () => {
    await registers.write('orders.17', { owner: 17 });
    await expect(typed().waitFor('orders.17', { timeoutMs: 2_000 })).rejects.toBeInstanceOf(ValueError);
  });

  test('refuse what does not fit before anything is sent, and say why', async () => {
    // @ts-expect-error: the compiler says so too.
    await expect(typed().write('orders.17', { owner: 17 })).rejects.toMatchObject({
      code: 'STELE_BAD_INPUT',
      message: expect.stringMatching(/nothing was sent: owner: /),
      issues: [{ path: expect.anything() }],
    });
    expect(world.member.writes).toEqual([]);
  });

  test('throw what is there and does not fit, with its bytes', async () => {
    world.member.hold('orders.17', '{"owner":17}', 'op-1');
    const expected = { code: 'STELE_VALUE', register: 'orders.17', bytes: new TextEncoder().encode('{"owner":17}') };
    await expect(typed().read('orders.17')).rejects.toMatchObject(expected);
    await expect(typed().write('orders.17', { owner: 'alice' })).rejects.toMatchObject(expected);
    expect(await registers.read('orders.17')).toEqual({ owner: 17 });
  });
});

test('what a schema makes of a value comes back, and the register holds what was given', async () => {
  const ages = registers.typed('ages', z.object({ age: z.string().transform(Number) }));
  expectTypeOf(ages.read).returns.resolves.toEqualTypeOf<{ age: number } | undefined>();
  expect((await ages.write('ages.a', { age: '42' })).value).toEqual({ age: 42 });
  expect(await ages.read('ages.a')).toEqual({ age: 42 });
  expect(await registers.read('ages.a')).toEqual({ age: '42' });
});

test('names outside the scope have another type, and are refused', async () => {
  const orders = registers.typed('orders', z.string());
  const refusal = { code: 'STELE_BAD_INPUT', message: expect.stringMatching(/outside the scope orders/) };
  await expect(orders.write('17', 'a')).rejects.toMatchObject(refusal);
  await expect(orders.read('ordersX.1')).rejects.toMatchObject(refusal);
  expect(() => orders.watch('>')).toThrow(/outside the scope orders/);
  expect(() => registers.typed('a..b', z.string())).toThrow(/two dots/);
});

test('a watch and many reads have the type, and a value that does not fit throws in the loop, or fails alone', async () => {
  const orders = registers.typed('orders', z.number());
  const watch = orders.watch();
  const decide = (name: string, text: string) => {
    world.member.hold(name, text);
    const decision = world.member.decisions.get(name);
    if (decision !== undefined)
      createDecisionPublisher({ connection: world.client })({ type: 'decided', name, decision });
  };
  decide('orders.1', '1');
  decide('orders.2', '"two"');
  const seen: (number | 'gap')[] = [];
  const loop = async () => {
    for await (const item of watch) seen.push(item.type === 'gap' ? 'gap' : item.value);
  };
  await expect(loop()).rejects.toThrow(ValueError);
  expect(seen).toEqual([1]);
  const outcomes: string[] = [];
  for await (const { outcome } of orders.readMany(['orders.1', 'orders.2', 'orders.3'])) outcomes.push(outcome);
  expect(outcomes).toEqual(['decided', 'failed', 'empty']);
});
