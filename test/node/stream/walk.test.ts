import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { walk } from '../../../src/node/stream/walk.ts';

test('a walk finds each message of its range once, with at most two requests for each', async () => {
  const gaps = fc.array(fc.constantFrom(1, 1, 1, 2, 20, 5_000), { maxLength: 400, size: 'max' });
  const property = fc.property(gaps, fc.nat(50), fc.nat(200_000), async (all, skipped, length) => {
    const stream: { sequence: number }[] = [];
    for (const gap of all) stream.push({ sequence: (stream.at(-1)?.sequence ?? 0) + gap });
    stream.push({ sequence: Number.MAX_SAFE_INTEGER });
    const [from, to] = [skipped + 1, skipped + 1 + length];
    const [unread, found] = [[{ from, to }], [] as typeof stream];
    let requests = 0;
    const nextFrom = async (first: number) => {
      requests += 1;
      return stream.find(({ sequence }) => sequence >= first);
    };
    for await (const messages of walk(nextFrom, unread)) found.push(...messages);
    found.sort((a, b) => a.sequence - b.sequence);
    expect(found).toEqual(stream.filter(({ sequence }) => sequence >= from && sequence <= to));
    expect(unread).toEqual([]);
    expect(requests).toBeLessThanOrEqual(2 * found.length + 1);
  });
  await fc.assert(property, { seed: 1, numRuns: 100 });
});

test('the sequences after the last message stay unread', async () => {
  const unread = [{ from: 1, to: 9 }];
  for await (const _ of walk(async (sequence) => (sequence <= 4 ? { sequence } : undefined), unread));
  expect([unread[0]?.from, unread.at(-1)?.to]).toEqual([5, 9]);
});
