import { expect, test } from 'vitest';
import { MarkMover } from '../../../src/node/retire/mark-mover.ts';
import { world as logWorld } from './rule-log-world.ts';

const YEAR_MS = 365 * 86_400_000;
const KEEP = { kind: 'keep', name: 'a.b', keepMs: 5_000 } as const;

/** The leader of a mark at 0, while all clocks are a year ahead. */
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

test('the marks of all keeps share the entries of the shortest, and each keeps its form', async () => {
  const { context, stores, clock, log } = logWorld();
  const [store] = stores;
  for (const one of stores) Object.defineProperty(one, 'timeMs', { get: () => YEAR_MS + clock.now() });
  const mover = new MarkMover(context, log, { takesWrites: true });
  for (let at = 0; at < 40; at += 1) {
    const [name, keepMs] = [`scope.${at}`, 10_000 + 7_000 * at];
    const before = store.timeMs - keepMs;
    await store.retire({ kind: 'keep', name, keepMs }, { kind: 'time', name, before, isStrict: at % 2 === 0 });
    mover.wake();
    await clock.pass(130);
  }
  await clock.pass(120_000);
  const { entries } = store.retired;
  await clock.pass(120_000);
  expect(store.retired.entries - entries).toBe(120_000 / 5_000);
  expect(store.retired.markOf('scope.39')).toBe(YEAR_MS + 240_000 - 283_000);
  expect([store.retired.isStrict('scope.0'), store.retired.isStrict('scope.1')]).toEqual([true, false]);
});
