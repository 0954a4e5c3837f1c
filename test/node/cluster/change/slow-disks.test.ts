import { expect, test } from 'vitest';
import { Changes } from './changes-world.ts';

/** Makes the writes of a store take turns, and each take a sync. As in SQLite, a read of the journal waits for them. */
function slowDown(world: Changes, member: string, syncMs: number): void {
  const { store } = world.host(member);
  let idle: Promise<unknown> = Promise.resolve();
  const synced =
    <Args extends unknown[]>(write: (...args: Args) => Promise<void>) =>
    (...args: Args) => {
      const sync = () => new Promise<void>((end) => world.clock.setTimeout(end, syncMs));
      const written = idle.then(sync).then(() => write.apply(store, args));
      idle = written;
      return written;
    };
  store.save = synced(store.save);
  store.seal = synced(store.seal);
  store.enter = synced(store.enter);
  const { savedAfter } = store;
  store.savedAfter = (commit, last) => idle.then(() => savedAfter(commit, last));
}

test.each([
  ['n1 n2 n3', 450],
  ['n1 n2 n3', 1_000],
  ['n2 n3', 1_000],
  ['n1', 1_000],
])('the first attempt to change the members succeeds if the syncs of %s take %i ms', async (slow, syncMs) => {
  const world = await Changes.start(3);
  for (const member of slow.split(' ')) slowDown(world, member, syncMs);
  for (let at = 0; at < 10; at += 1) {
    world.write('n1', `under-way.${at}`);
    await world.clock.pass(50);
  }
  world.change('n1', { home: 'n2' });
  await world.until(() => world.host('n2').servesIn === 1, 20 * syncMs, 100);
  expect(world.host('n2').store.identity.members[0]).toBe('n2');
});

test('a change is not abandoned because a member that it needs takes long to seal', async () => {
  const world = await Changes.start(3);
  const learner = await world.addLearner('n4');
  world.run('n4');
  slowDown(world, 'n2', 1_000);
  world.write('n1', 'under-way');
  await world.clock.pass(50);
  world.change('n1', { remove: ['n3'], add: [{ member: 'n4', storeId: learner.store.identity.storeId }] });
  await world.until(() => world.host('n1').servesIn === 1, 20_000, 100);
  expect(world.host('n1').store.identity.members).toEqual(['n1', 'n2', 'n4']);
});
