import { queryObjects } from 'node:v8';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { createRegisters } from '../../../src/index.ts';
import { Embedding, LASTING } from '../../support/embedding.ts';

const ROUNDS = 10;
/** What the caches and other tests of this process take meanwhile. A member that stayed would leave 2,100. */
const KEPT_MAX_A_ROUND = 700;

let embedding: Embedding;
beforeAll(async () => {
  embedding = await Embedding.begin();
});
afterAll(() => embedding?.end());

test('a connection that lives on keeps nothing of the members that ran over it', async () => {
  const nats = await embedding.connect(LASTING);
  const half = async () => {
    for (let round = 0; round < ROUNDS; round += 1) {
      const { createNode } = await import('../../../src/node/index.ts');
      const node = await createNode({ nats, dataDir: embedding.dataDir });
      await node.drain();
    }
    await nats.flush();
    return queryObjects(Object, { format: 'count' });
  };
  const before = await half();
  await half();
  // The last members stay until their timers have run out.
  const kept = () => queryObjects(Object, { format: 'count' }) - before;
  await expect.poll(kept, { timeout: 30_000, interval: 1_000 }).toBeLessThan(ROUNDS * KEPT_MAX_A_ROUND);
});

test('a member that lasts keeps nothing of ten thousand rounds of requests', async () => {
  const { events } = await embedding.node(await embedding.connect(LASTING));
  const nats = await embedding.connect();
  await createRegisters(nats).write('taken', 'first', { timeoutMs: 30_000 });
  const outcomes = new Set<string | undefined>();
  const round = async (number: number) => {
    for (const subject of ['write.taken', 'read.taken', `read.free.${number}`, `write._refused.${number}`]) {
      const { headers } = await nats.request(`register.${subject}`, 'second', { timeout: 30_000 });
      outcomes.add(headers?.get('Register-Outcome'));
    }
  };
  const half = async (first: number) => {
    for (let from = first; from < first + 5_000; from += 100) {
      await Promise.all(Array.from({ length: 100 }, (_, at) => round(from + at)));
    }
    events.length = 0;
    return queryObjects(Object, { format: 'count' });
  };
  const before = await half(0);
  // Fewer than one object in two rounds.
  expect((await half(5_000)) - before).toBeLessThan(2_500);
  expect([...outcomes]).toEqual(expect.arrayContaining(['lost', 'decided', 'empty', 'refused']));
});
