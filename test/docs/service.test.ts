import { afterAll, beforeAll, expect, test } from 'vitest';
import { encodeEntries, encodeResults } from '../../src/common/contract/frame.ts';
import { type ServiceWorld, startServiceWorld } from '../support/service-world.ts';
import { blocksOf, startText } from './page.ts';

const PAGE = 'docs/SERVICE.md';

let world: ServiceWorld;
beforeAll(async () => {
  world = await startServiceWorld();
});
afterAll(() => world?.close());

const value = (text: string) => new TextEncoder().encode(text);

test('frames are, to the byte, what SERVICE.md shows', () => {
  const entries = encodeEntries([
    { name: 'orders.1', opId: 'op-1', value: value('alice') },
    { name: 'orders.2', opId: '', value: value('bob') },
  ]);
  const results = encodeResults([
    { outcome: 'won', code: 0, ballot: '0/n1/1', winner: '', body: value('') },
    { outcome: 'lost', code: 409, ballot: '0/n1/1', winner: 'op-9', body: value('eve') },
  ]);
  const shown = blocksOf(PAGE, 'hex').map((text) => text.replaceAll(/\s/g, ''));
  expect([entries, results].map((frame) => Buffer.from(frame).toString('hex'))).toEqual(shown);
});

test('the client of SERVICE.md, written by hand, writes a batch and reads its answer', async () => {
  world.member.hold('orders.2', 'eve');
  const [example = ''] = blocksOf(PAGE, 'js');
  const running = await startText(example.replace('nats://127.0.0.1:4222', world.server.url));
  expect(await running.ended).toMatchObject({ code: 0, stdout: 'won \nlost eve\n', stderr: '' });
  expect(world.member.writes.map(({ name, opId }) => [name, opId])).toEqual([
    ['orders.1', 'op-1'],
    ['orders.2', 'op-2'],
  ]);
});
