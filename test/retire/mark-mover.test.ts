import { expect, test } from 'vitest';
import { MarkMover } from '../../src/retire/mark-mover.ts';
import { world as logWorld } from './rule-log-world.ts';

const YEAR_MS = 365 * 86_400_000;
const KEEP = { kind: 'keep', name: 'a.b', keepMs: 10_000 } as const;

/** The member in charge of a mark at 0, while all clocks are a year ahead. */
async function world() {
  const { context, stores, clock, log } = logWorld();
  for (const one of stores) one.timeMs = YEAR_MS;
  const [store] = stores;
  await store.retire(KEEP);
  const mover = new MarkMover(context, log, { takesWrites: true });
  mover.wake();
  return { store, clock, mover };
}

test('a mark moves little further than the time for which this member has seen it at rest', async () => {
  const { store, clock } = await world();
  await clock.pass(3_000);
  expect(store.retired.markOf('a.b')).toBe(3_750);
});

test('the time without a keep does not count as rest', async () => {
  const { store, clock, mover } = await world();
  await store.retire({ ...KEEP, keepMs: null });
  await clock.pass(60_000);
  await store.retire(KEEP);
  mover.wake();
  await clock.pass(1_000);
  expect(store.retired.markOf('a.b')).toBe(1_250);
});

test('a mark below a retired name does not move', async () => {
  const { store, clock } = await world();
  await store.retire('a');
  await clock.pass(3_000);
  expect(store.retired.entries).toBe(2);
});
