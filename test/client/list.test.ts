import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import type { ListOptions } from '../../src/client/options.ts';
import { BadInputError, createRegisters, type RegisterClient } from '../../src/index.ts';
import { PATIENT } from '../support/patient.ts';
import { type ServiceWorld, startServiceWorld } from '../support/service-world.ts';

let world: ServiceWorld;
let registers: RegisterClient;
beforeAll(async () => {
  world = await startServiceWorld();
  registers = createRegisters(world.client, PATIENT);
  for (const name of ['orders.1', 'other.1', 'orders.eu.2', 'orders.3', 'single']) world.member.hold(name, `"${name}"`);
});
beforeEach(() => {
  world.member.nextPages.length = 0;
});
afterAll(() => world?.close());

async function all<Item>(items: AsyncIterable<Item>): Promise<Item[]> {
  const seen: Item[] = [];
  for await (const item of items) seen.push(item);
  return seen;
}
const names = async (pattern?: string, options?: ListOptions) =>
  (await all(registers.list(pattern, options))).map(({ name }) => name);

const ORDERS = ['orders.1', 'orders.3', 'orders.eu.2'];
const page = (after: string | undefined, ...listed: string[]) =>
  ({ outcome: 'listed', registers: listed.map((name) => ({ name, decision: undefined })), after }) as const;

test('a list has the registers that match, in order, from all pages', async () => {
  expect(await names('orders.>')).toEqual(ORDERS);
  expect(await names('orders.*')).toEqual(['orders.1', 'orders.3']);
  expect(await names('orders.eu.>')).toEqual(['orders.eu.2']);
  expect(await names('single')).toEqual(['single']);
  expect(await names('none.>')).toEqual([]);
  expect(await names()).toHaveLength(5);
});

test('with values each comes as from readMany', async () => {
  const [first, ...others] = await all(registers.list('orders.>', { values: true }));
  expect(first).toMatchObject({ outcome: 'decided', name: 'orders.1', value: 'orders.1', winner: 'earlier' });
  expect(others).toHaveLength(2);
});

test('limit and after select a part of a list, across pages', async () => {
  expect(await names('>', { limit: 3 })).toEqual(ORDERS);
  expect(await names('>', { after: 'orders.1', limit: 3 })).toEqual(['orders.3', 'orders.eu.2', 'other.1']);
  expect(await names('orders.>', { after: 'orders.2', values: true })).toEqual(['orders.3', 'orders.eu.2']);
  expect(await names('orders.>', { after: 'z' })).toEqual([]);
});

test('null for after, or for the options, lists from the beginning', async () => {
  expect(await names('orders.>', { after: null as never, limit: 2 })).toEqual(['orders.1', 'orders.3']);
  expect(await names('orders.>', null as never)).toEqual(ORDERS);
});

test.each([false, true])('a page says whether more follow (values: %s)', async (values) => {
  const hasMore = async (options: ListOptions) => {
    const listing = registers.list('orders.>', { ...options, values });
    await all(listing);
    return await listing.hasMore();
  };
  const parts = [{ limit: 2 }, { limit: 3 }, { limit: 4 }, {}, { after: 'orders.1', limit: 1 }, { after: 'z' }];
  expect(await Promise.all(parts.map(hasMore))).toEqual([true, false, false, false, true, false]);
  const left = registers.list('orders.>', { values });
  for await (const _ of left) break;
  expect(await left.hasMore()).toBe(true);
});

test.each([
  { limit: 0 },
  { limit: 1.5 },
  { limit: '3' },
  { limit: null },
  { after: '' },
  { after: 'a.*' },
  { after: 7 },
])('the option %o is refused at once', (options) => {
  expect(() => registers.list('>', options as ListOptions)).toThrow(BadInputError);
});

test('a page is asked for as often as a read is, and a late answer counts', async () => {
  const patient = createRegisters(world.client, { timeoutMs: 60_000, tryTimeoutMs: 50 });
  let answer: (late: ReturnType<typeof page>) => void = () => undefined;
  const never = Array.from({ length: 200 }, () => new Promise<never>(() => undefined));
  world.member.nextPages.push(new Promise((resolve) => (answer = resolve)), ...never);
  const listed = all(patient.list('>'));
  await expect.poll(() => world.member.nextPages.length).toBeLessThan(197);
  answer(page(undefined, 'late'));
  expect(await listed).toMatchObject([{ name: 'late' }]);
});

test('a member that is busy is asked again', async () => {
  world.member.nextPages.push({ outcome: 'refused', code: 503, error: 'not yet' });
  expect(await names('orders.>')).toHaveLength(3);
});

test('a page that a member refuses as bad input is not asked for again', async () => {
  world.member.nextPages.push({ outcome: 'refused', code: 400, error: 'It is ill-formed.' });
  await expect(names('orders.>')).rejects.toMatchObject({
    code: 'STELE_REFUSED',
    status: 400,
    message: expect.stringContaining('It is ill-formed.'),
  });
});

test('a pattern that cannot be one is refused at once, and so is one of another type', () => {
  expect(() => registers.list('orders..x')).toThrow(/ill-formed/);
  const schema = { '~standard': { version: 1, vendor: 'test', validate: (value: unknown) => ({ value }) } } as const;
  expect(() => registers.typed('orders', schema).list('other.>')).toThrow(/another type/);
});

test('typed registers list their own', async () => {
  const schema = { '~standard': { version: 1, vendor: 'test', validate: (value: unknown) => ({ value }) } } as const;
  expect((await all(registers.typed('orders', schema).list())).map(({ name }) => name)).toHaveLength(3);
});
