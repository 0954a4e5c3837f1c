import type { Msg } from 'nats';
import { expect, test } from 'vitest';
import { Intake } from '../../../src/node/nats/service/intake.ts';

/** An intake whose requests take as long as they say. */
function world() {
  let nowMs = 0;
  const intake = new Intake(() => nowMs);
  const handled: string[] = [];
  const refused: string[] = [];
  const failures: unknown[] = [];
  const handler = {
    onFailure: (error: unknown) => void failures.push(error),
    handle: ({ subject }: Msg) => {
      if (subject === 'broken') throw new Error(subject);
      handled.push(subject);
      nowMs += 4;
      return subject === 'held' ? 'free' : undefined;
    },
    refuse: ({ subject }: Msg) => {
      refused.push(subject);
      nowMs += 4;
    },
  };
  const take = (subject: string | number, bytes = 1) =>
    intake.take(handler, { subject: String(subject), data: { length: bytes } } as Msg);
  const pass = (forMs: number) => {
    nowMs += forMs;
  };
  const sent: number[] = [];
  const sendRefusal = (number: number, data: Uint8Array) => {
    const send = () => {
      sent.push(number);
      nowMs += 0.25;
    };
    intake.sendRefusal({ data } as Msg, send, handler.onFailure);
  };
  return { handled, refused, sent, failures, take, sendRefusal, pass };
}

const nextTurn = () => new Promise((resolve) => setImmediate(resolve));

test('a flood is handled in order, a time slice in each turn of the event loop', async () => {
  const { handled, take } = world();
  for (let request = 1; request <= 8; request += 1) take(request);
  expect(handled.join('')).toBe('123');
  await nextTurn();
  expect(handled.join('')).toBe('123456');
  take(9);
  await nextTurn();
  expect(handled.join('')).toBe('123456789');
});

test('requests that only move to another queue take no part of a time slice', () => {
  const { handled, take } = world();
  for (let request = 1; request <= 8; request += 1) take('held');
  expect(handled).toHaveLength(8);
});

test('a request that comes alone is handled at once, however many came before it', async () => {
  const { handled, take } = world();
  for (let request = 1; request <= 10; request += 1) {
    take(request);
    expect(handled).toHaveLength(request);
    await nextTurn();
  }
});

test('what has no room is refused at once: too many requests, or too many bytes', async () => {
  const { handled, refused, take } = world();
  for (let request = 0; request < 3 + 65_536; request += 1) take(request);
  expect(refused).toEqual([]);
  take('one more');
  expect(refused).toEqual(['one more']);
  const large = world();
  for (let request = 0; request < 3 + 512; request += 1) large.take(request, 65_536);
  large.take('one more', 65_536);
  expect(large.refused).toEqual(['one more']);
  await nextTurn();
  expect(handled).toHaveLength(6);
});

test('what has waited for a second is refused, and what came later is handled', async () => {
  const { handled, refused, take, pass } = world();
  for (const request of ['a', 'b', 'c', 'old']) take(request);
  pass(1_001);
  take('new');
  await nextTurn();
  expect(refused).toEqual(['old']);
  expect(handled.join(' ')).toBe('a b c new');
});

test('refusing old requests leaves the whole time slice to the others', async () => {
  const { handled, refused, take, pass } = world();
  for (let request = 0; request < 3 + 10; request += 1) take('old');
  pass(1_001);
  for (const request of 'abcd') take(request);
  await nextTurn();
  expect(refused).toHaveLength(10);
  expect(handled.slice(3).join('')).toBe('abc');
});

test('a waiting request that throws is reported, and those behind it are handled', async () => {
  const { handled, failures, take } = world();
  for (const request of ['a', 'b', 'c', 'broken', 'd']) take(request);
  await nextTurn();
  expect(failures).toEqual([new Error('broken')]);
  expect(handled.join('')).toBe('abcd');
});

test('a few refusals are sent at once, and the others leave most of each turn to requests', async () => {
  const { handled, sent, take, sendRefusal } = world();
  for (let refusal = 1; refusal <= 5; refusal += 1) sendRefusal(refusal, new Uint8Array(1));
  take('a');
  expect({ sent, handled }).toEqual({ sent: [1, 2], handled: ['a'] });
  await nextTurn();
  expect(sent).toEqual([1, 2, 3, 4]);
  await nextTurn();
  expect(sent).toEqual([1, 2, 3, 4, 5]);
});

const CHUNK = new Uint8Array(65_536);

test.each([
  { limit: 'their number', room: 65_536, payload: () => CHUNK.subarray(0, 1) },
  { limit: 'the buffers that they keep alive', room: 256, payload: () => CHUNK.slice().subarray(0, 1) },
])('the refusals that wait are limited by $limit, and none is lost', async ({ room, payload }) => {
  const { sent, sendRefusal } = world();
  for (let refusal = 1; refusal <= 3 + room; refusal += 1) sendRefusal(refusal, payload());
  expect(sent).toEqual([1, 2, 3 + room]);
  await expect.poll(() => sent.length).toBe(3 + room);
});
