import type { Msg } from 'nats';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { WriteResult } from '../../../src/common/contract/outcomes.ts';
import type { Settings } from '../../../src/common/settings.ts';
import { registerIn } from '../../../src/node/nats/service/envelope.ts';
import { HeldWrites } from '../../../src/node/nats/service/held-writes.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const WINDOW = 4_096;

/** A member that answers when it is told to. */
function world(settings: Partial<Settings> = {}) {
  const open: ((result: WriteResult) => void)[] = [];
  const [begun, refused]: [string[], string[]] = [[], []];
  const member = {
    scale: 1,
    known: new Set<string>(['known']),
    write: (name: string, _: unknown, done: (result: WriteResult) => void) => {
      if (name === 'broken') throw new Error(name);
      begun.push(name);
      open.push(done);
    },
    knows: (name: string) => member.known.has(name),
    windowScale: () => member.scale,
    others: 0,
    begun: () => ({ count: open.length + member.others, bytes: 0 }),
  };
  const onFailure = (error: unknown) => expect.unreachable(String(error));
  const held = new HeldWrites({ member, settings, onFailure, now: Date.now });
  const handler = held.before(
    {
      handle: ({ subject, data }) => held.write(subject, { opId: 'op', value: data }, () => undefined),
      refuse: ({ subject }) => void refused.push(subject),
      onFailure,
    },
    ({ subject }) => (subject === 'batch' ? undefined : subject),
  );
  const take = (subject: string, bytes = 1) => handler.handle({ subject, data: { length: bytes } } as Msg, Date.now());
  const takeMany = (count: number, bytes = 1) => {
    for (let at = 0; at < count; at += 1) take(`many.${at}`, bytes);
  };
  const finish = async (count: number) => {
    for (const done of open.splice(0, count)) done({ outcome: 'unknown' });
    await Promise.resolve();
  };
  return { held, member, begun, refused, take, takeMany, finish };
}

test.each([
  ['small values', {}, 64, WINDOW],
  ['values of 4 KiB', {}, 4_096, 512],
  ['values that are larger than a batch', {}, 4_194_304, 5],
  ['larger batches', { batchRegistersMax: 4_096 }, 64, 2 * WINDOW],
  ['more batches', { fullBatchesInFlightMax: 8 }, 4_096, 1_024],
])('a window of writes is begun, and the next as these end: %s', async (_, settings, bytes, window) => {
  const { held, begun, takeMany, finish } = world(settings);
  takeMany(window + 3, bytes);
  expect([begun.length, held.waiting]).toEqual([window, { count: 3, bytes: 3 * bytes }]);
  await finish(2);
  expect(begun.slice(window)).toEqual([`many.${window}`, `many.${window + 1}`]);
});

test('batches, and writes that add no work, do not wait', () => {
  const { begun, take, takeMany } = world();
  takeMany(WINDOW);
  for (const name of ['new', 'known', 'batch']) take(name);
  expect(begun.slice(WINDOW)).toEqual(['known', 'batch']);
});

test('a write is refused when it has waited for too long, unless an earlier attempt has begun by then', () => {
  const { member, begun, refused, take, takeMany } = world();
  takeMany(WINDOW);
  for (const name of ['new', 'retry']) take(name);
  member.known.add('retry');
  vi.advanceTimersByTime(2_500);
  expect(refused).toEqual([]);
  vi.advanceTimersByTime(50);
  expect([refused, begun.slice(WINDOW), vi.getTimerCount()]).toEqual([['new'], ['retry'], 1]);
  vi.advanceTimersByTime(50);
  expect(vi.getTimerCount()).toBe(0);
});

test('a flood shortens the wait, until the queue has been empty', () => {
  const { refused, take, takeMany } = world();
  takeMany(WINDOW);
  for (const name of ['first', 'older', 'newer']) {
    take(name);
    vi.advanceTimersByTime(name === 'newer' ? 550 : 1_000);
  }
  expect(refused).toEqual(['first', 'older']);
  vi.advanceTimersByTime(250);
  take('burst');
  vi.advanceTimersByTime(2_400);
  expect(refused).toEqual(['first', 'older', 'newer']);
});

test.each([{ pendingOperationsMax: WINDOW + 2 }, { pendingBytesMax: WINDOW + 2 }])(
  'writes beyond %o are refused at once, and those before them keep their time',
  (settings) => {
    const { refused, takeMany } = world(settings);
    takeMany(WINDOW + 3);
    vi.advanceTimersByTime(2_400);
    expect(refused).toEqual([`many.${WINDOW + 2}`]);
  },
);

test('the window follows the member, by one window in each turn', () => {
  const { member, begun, takeMany } = world();
  member.scale = 1.5;
  takeMany(4 * WINDOW);
  expect(begun).toHaveLength(1.5 * WINDOW);
  member.scale = Number.POSITIVE_INFINITY;
  vi.advanceTimersByTime(50);
  expect(begun).toHaveLength(2.5 * WINDOW);
});

test('single writes may have as many under way as batches do', () => {
  const { member, begun, takeMany } = world();
  member.others = 2 * WINDOW;
  takeMany(3 * WINDOW);
  expect(begun).toHaveLength(2 * WINDOW);
});

test('a write that throws leaves the window', () => {
  const { begun, take, takeMany } = world();
  expect(() => take('broken')).toThrow('broken');
  takeMany(WINDOW);
  expect(begun).toHaveLength(WINDOW);
});

test.each([
  ['{"register":"a","value":1}', 'a'],
  [' \n{"value":[],"register":"a"}', 'a'],
  [' [{"register":"a","value":1}]', undefined],
  ['{"register":1}', undefined],
  ['null', undefined],
  ['{', undefined],
])('the register of the body %j is %s', (body, register) => {
  expect(registerIn(Buffer.from(body))).toBe(register);
});
