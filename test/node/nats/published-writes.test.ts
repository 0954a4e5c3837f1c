import { afterEach, beforeEach, expect, test } from 'vitest';
import { encodeEntries } from '../../../src/common/contract/frame.ts';
import { refused, type WriteResult } from '../../../src/common/contract/outcomes.ts';
import { type ServiceWorld, startServiceWorld } from '../../support/service-world.ts';

let world: ServiceWorld;
beforeEach(async () => {
  world = await startServiceWorld({ valueBytesMax: 1_000_000 });
});
afterEach(() => world.close());

const log = () => world.failures.map((error) => (error as Error).message);
const heldBy = (name: string) => Buffer.from(world.member.decisions.get(name)?.proposal.value ?? []).toString();

/** Holds up the next writes of the member until the returned function gives them a result. */
function holdUp(writes: number): (result: WriteResult) => void {
  let release: (result: WriteResult) => void = () => undefined;
  const held = new Promise<WriteResult>((resolve) => {
    release = resolve;
  });
  world.member.nextWrites.push(...Array.from({ length: writes }, () => () => held));
  return release;
}

test.each([refused(429, 'Busy.'), refused(503, 'Joining.'), { outcome: 'unknown' } as const])(
  'a write without a reply subject is repeated after $outcome $code, with its id, and a later one does not overtake it',
  async (result) => {
    world.member.nextWrites.push(() => result);
    for (const value of ['first', 'second']) world.client.publish('register.write.a', value);
    await expect.poll(() => heldBy('a')).toBe('first');
    expect(world.member.writes.map(({ opId }) => opId)).toEqual(['made-up-1', 'made-up-1']);
    await world.stopService();
    expect(log()).toEqual([]);
  },
);

test('requests are served while such writes wait', async () => {
  const release = holdUp(1_024);
  for (let at = 0; at < 5_000; at += 1) world.client.publish(`register.write.a.${at}`, 'v');
  await expect.poll(() => world.member.writes.length).toBe(1_024);
  expect(await world.request('register.write.b', 'v')).toMatchObject({ outcome: 'won' });
  release({ outcome: 'unknown' });
  await expect.poll(() => world.member.decisions.size).toBe(5_001);
});

test('past the bound on memory, the log has the count, and the rest is written', async () => {
  const release = holdUp(3);
  const value = new Uint8Array(1_000_000);
  for (let at = 0; at < 160; at += 1) {
    world.client.publish(`register.write.a.${at}`, value);
    await world.client.flush();
  }
  await world.request('register.write.last', 'v');
  release({ outcome: 'unknown' });
  await world.stopService();
  const dropped = 161 - world.member.decisions.size;
  expect(dropped).toBeGreaterThan(0);
  expect(world.member.decisions.size).toBeGreaterThan(60);
  expect(log().at(-1)).toMatch(`without a reply subject (${dropped} so far). More arrived than`);
});

test('the log has the count and the reason of those that are refused, in every form', async () => {
  world.member.nextWrites.push(() => refused(410, 'It is retired.'));
  world.client.publish('register.write.old', 'v');
  world.client.publish('register.write', '[{"register":"a b","value":1},{"register":"fine","value":1},{"value":1}]');
  world.client.publish('register.batch.write.a', encodeEntries([{ name: 'b', opId: '', value: new Uint8Array() }]));
  await expect.poll(() => log().length).toBeGreaterThanOrEqual(3);
  expect(log()).toEqual([
    'Dropped 1 write without a reply subject (1 so far). It is retired.',
    expect.stringMatching(/^Dropped 2 writes without a reply subject \(3 so far\)\. The first: .* has a space/),
    expect.stringMatching(/^Dropped 1 write .* Register b is outside the scope/),
  ]);
});

test('a member that stops reports those that it has not written', async () => {
  const release = holdUp(1_024);
  for (let at = 0; at < 3_000; at += 1) world.client.publish(`register.write.a.${at}`, 'v');
  await world.request('register.read.a');
  await expect.poll(() => world.member.writes.length).toBe(1_024);
  const stopping = world.stopService();
  release(refused(503, 'Draining.'));
  await stopping;
  expect(log()).toEqual([
    expect.stringMatching(/^Dropped 1976 write requests .* This member stopped/),
    expect.stringMatching(/^Dropped 1024 writes .*\(3000 so far\).* This member stopped/),
  ]);
});
