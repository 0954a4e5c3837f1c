import { afterAll, beforeAll, expect, test } from 'vitest';
import { type ServiceWorld, startServiceWorld } from '../../support/service-world.ts';

let world: ServiceWorld;
beforeAll(async () => {
  world = await startServiceWorld();
  world.member.hold('orders.1', '{ "a": 1.0 }', 'op-1');
  world.member.hold('other.1', 'bytes');
  world.member.hold('orders.2', 'bytes', 'op-2');
});
afterAll(() => world?.close());

const ask = (subject: string, body: unknown) => world.request(subject, JSON.stringify(body));

test('pages of a list come on the subjects of reads, each with the field that asks for the next one', async () => {
  const first = await ask('register.read', { list: '>' });
  expect(first).toMatchObject({
    outcome: 'listed',
    body: { registers: [{ register: 'orders.1' }, { register: 'orders.2' }], after: 'orders.2' },
  });
  const last = await ask('register.read', { list: '>', after: 'orders.2' });
  expect(last.body).toEqual({ registers: [{ register: 'other.1' }] });
  expect((await ask('register.batch.read.orders', { list: 'orders.>', limit: 1 })).body).toEqual({
    registers: [{ register: 'orders.1' }],
    after: 'orders.1',
  });
});

test('with values each register is as a read of it gives it', async () => {
  const { text } = await ask('register.read', { list: '>', values: true });
  const { text: read } = await ask('register.read', [{ register: 'orders.1' }, { register: 'orders.2' }]);
  expect(text).toBe(`{"registers":${read},"after":"orders.2"}`);
});

test('a scope lists nothing outside', async () => {
  for (const list of ['>', '*.1', 'other.>', 'order.>', 'ordersx.>']) {
    expect(await ask('register.batch.read.orders', { list })).toMatchObject({ outcome: 'refused', code: '403' });
  }
});

test.each([
  ['"list" is not a pattern', { list: 7 }],
  ['ill-formed', { list: 'orders..x' }],
  ['reserved', { list: '_x.>' }],
  ['"values" must be true or false', { list: 'a', values: 'yes' }],
  ['"after" is not a string', { list: 'a', after: 3 }],
  ['"limit" must be a whole number', { list: 'a', limit: 0 }],
  ['"limit" must be a whole number', { list: 'a', limit: 1.5 }],
  ['"limit" must be a whole number', { list: 'a', limit: '10' }],
  ['Did you mean "limit"', { list: 'a', limti: 10 }],
  ['Did you mean "after"', { list: 'a', afer: 'x' }],
  ['Did you mean "values"', { list: 'a', value: true }],
])('a request that cannot be one says why: %s', async (why, body) => {
  const answer = await ask('register.read', body);
  expect(answer).toMatchObject({ outcome: 'refused', code: '400', error: expect.stringContaining(why) });
});

test('a field that is there twice is refused', async () => {
  const answer = await world.request('register.read', '{"list":"a","after":"1","after":"2"}');
  expect(answer).toMatchObject({ code: '400', error: expect.stringContaining('"after" more than once') });
});

test('an entry with a register may have the field as any other unknown one', async () => {
  const { body } = await ask('register.read', { register: 'orders.1', list: 'orders.>' });
  expect(body).toMatchObject({ register: 'orders.1', outcome: 'decided' });
  expect((await ask('register.read', [{ register: 'none', list: 1 }])).body).toMatchObject([{ outcome: 'empty' }]);
});
