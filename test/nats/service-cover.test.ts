import { afterAll, beforeAll, expect, test } from 'vitest';
import { decodeResults, encodeEntries } from '../../src/contract/frame.ts';
import { SharedWrites } from '../../src/nats/service/service.ts';
import { type ServiceWorld, startServiceWorld } from '../support/service-world.ts';

const ID = { 'Register-Op-Id': ['op'] };
const frameOf = (opId: string) => encodeEntries([{ name: 'a', opId, value: Uint8Array.of(1) }]);

let world: ServiceWorld;
beforeAll(async () => {
  world = await startServiceWorld({ coversSilent: true });
  while ((await runsOf('register.write.a', 'v', ID)) < 2);
});
afterAll(() => world.close());

/** Counts how often a write is run by a member that covers for a silent one, and gets it in the queue group too. */
async function runsOf(...request: Parameters<ServiceWorld['request']>): Promise<number> {
  const before = world.member.writes.length;
  await world.request(...request);
  await world.request('register.read.after');
  return world.member.writes.length - before;
}

test('a write with an operation id is covered, however its header is spelt', async () => {
  expect(await runsOf('register.write.a', 'v', { 'register-op-id': ['op'] })).toBe(2);
  expect(await runsOf('register.batch.write.a', frameOf('op'))).toBe(2);
});

test.each([
  ['a value that begins like a frame', 'register.write.a', frameOf('op'), undefined],
  ['a frame without ids', 'register.batch.write.a', frameOf(''), undefined],
  ['JSON beside a header that it does not use', 'register.batch.write.a', '[{"register":"a","value":1}]', ID],
])('a write that would lose to itself is run once: %s', async (_, subject, payload, headers) => {
  expect(await runsOf(subject, payload, headers)).toBe(1);
});

test('a covered write is not called refused for load, since its other copy may be written', async () => {
  const busy = () => ({ outcome: 'refused', code: 429, error: 'Nothing was started.' }) as const;
  world.member.nextWrites.push(busy, busy);
  expect(await world.request('register.write.b', 'v', ID)).toMatchObject({ outcome: 'unknown' });
  expect(await world.request('register.write.ü', 'v', ID)).toMatchObject({ outcome: 'refused', code: '400' });
});

test('the other writes of a covered frame keep their outcomes', async () => {
  const busy = () => ({ outcome: 'refused', code: 429, error: 'Nothing was started.' }) as const;
  world.member.nextWrites.push(busy);
  const frame = encodeEntries(['c.1', 'c.2'].map((name) => ({ name, opId: 'op', value: Uint8Array.of(1) })));
  const { payload } = await world.request('register.batch.write.c', frame);
  expect(decodeResults(payload)).toMatchObject([{ outcome: 'unknown' }, { outcome: 'won' }]);
});

test('writes count as shared until the backlog is read, however long that takes or they wait', async () => {
  let endBacklog: () => void = () => undefined;
  const shared = new SharedWrites({
    flush: () =>
      new Promise((resolve) => {
        endBacklog = resolve;
      }),
  });
  const nowMs = performance.now();
  const laterMs = nowMs + 600_000;
  expect(shared.includes(nowMs)).toBe(false);
  shared.expect();
  expect(shared.includes(laterMs)).toBe(true);
  endBacklog();
  await expect.poll(() => shared.includes(laterMs)).toBe(false);
  expect(shared.includes(nowMs)).toBe(true);
});
