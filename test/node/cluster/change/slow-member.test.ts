import { describe, expect, test } from 'vitest';
import { Changes } from './changes-world.ts';

/** Just in time, so that the member is never taken for silent. */
const SLOW_PAGE_MS = 350;
/** Two such values fill a page. */
const LARGE_BYTES = 100_000;

function slowDownPagesOf(world: Changes, member: string): void {
  world.delayMs = (from, { type }) => (from === member && type === 'pulled' ? SLOW_PAGE_MS : 0);
}

/** Five members. n5 serves, and lacks 3 MB that it does not get for now. n4 is down. */
async function withLaggard() {
  const world = await Changes.start(5);
  world.kill('n5');
  const names = await world.fill('n1', 30, LARGE_BYTES);
  world.kill('n4');
  world.loses = (_, to, { type }) => to === 'n5' && type === 'pulled';
  world.run('n5');
  await world.until(() => world.host('n5').servesIn === 0);
  return { world, names };
}

describe('a change of members does not run at the pace of a member that it can do without', () => {
  test('when it compares journals', async () => {
    const world = await Changes.start(3);
    world.loses = (from, _, { type }) => from === 'n3' && type === 'pulled';
    const names = await world.fill('n1', 30, LARGE_BYTES);
    world.loses = () => false;
    slowDownPagesOf(world, 'n3');
    world.change('n1', { home: 'n2' });
    await world.until(() => world.host('n2').servesIn === 1, 800);
    await world.until(() => world.host('n3').servesIn === 1);
    expect(await world.lacking('n3', names)).toEqual([]);
  });

  test('when a lagging member can take the place of a slow one', async () => {
    const { world, names } = await withLaggard();
    slowDownPagesOf(world, 'n1');
    world.change('n2', { home: 'n2' });
    await world.until(() => world.host('n5').store.isSealed, 100, 1);
    world.loses = () => false;
    await world.until(() => world.host('n5').servesIn === 1, 3_000);
    expect(await world.lacking('n5', names)).toEqual([]);
  });

  test.each(['slow', 'lost'])('when a lagging member catches up, and the pages of another one are %s', async (how) => {
    const { world, names } = await withLaggard();
    slowDownPagesOf(world, 'n1');
    world.change('n2', { home: 'n2' });
    world.loses = (from, _, { type }) => from === 'n1' && (type === 'sealed' || (how === 'lost' && type === 'pulled'));
    await world.until(() => world.host('n5').servesIn === 1, 3_000);
    expect(await world.lacking('n5', names)).toEqual([]);
  });

  test('when a member replaces its votes to enter the epoch', async () => {
    const world = await Changes.start(3);
    world.loses = (from, to, message) =>
      (from === 'n3' && message.type === 'pulled') ||
      (to === 'n3' && (message.type !== 'requests' || message.requests.some(({ type }) => type === 'decide')));
    const names = await world.fill('n1', 40, 30_000);
    world.kill('n3');
    world.change('n1', { home: 'n2' });
    await world.until(() => world.host('n1').servesIn === 1 && world.host('n2').servesIn === 1);
    slowDownPagesOf(world, 'n1');
    world.loses = (from, to) => from === 'n2' && to === 'n3';
    world.run('n3');
    await world.clock.pass(500);
    world.loses = () => false;
    await world.until(() => world.host('n3').servesIn === 1, 2_000);
    expect(await world.lacking('n3', names)).toEqual([]);
  });
});

test('a change of members ends although all members are slow', async () => {
  const world = await Changes.start(5);
  world.loses = (_, __, { type }) => type === 'pulled';
  await world.fill('n1', 10, LARGE_BYTES);
  world.loses = () => false;
  world.delayMs = (_, { type }) => (type === 'pulled' ? SLOW_PAGE_MS : 0);
  world.change('n1', { home: 'n2' });
  await world.until(() => world.host('n2').servesIn === 1, 10_000);
  expect(world.host('n2').store.identity.members).toHaveLength(5);
});
