import { GCProfiler, type HeapSpaceStatistics } from 'node:v8';
import fastify from 'fastify';
import { expect, test } from 'vitest';
import { fastifyIdempotency } from '../../../src/recipes/index.ts';
import { createMemoryRegisters } from '../../../src/testing/index.ts';
import { clientOf } from '../http-client.ts';

const REQUESTS = 500;
/** An array of this length takes 100 KB, and is still allocated in the young generation. */
const BALLAST_LENGTH = 12_500;
const BALLAST_BYTES = 8 * BALLAST_LENGTH;

const oldBytesIn = (spaces: HeapSpaceStatistics[]) =>
  spaces.find(({ spaceName }) => spaceName === 'old_space')?.spaceUsedSize ?? Number.NaN;

test('a finished request of Fastify does not wait for a major collection', async () => {
  await using registers = createMemoryRegisters();
  const app = fastify();
  await app.register(fastifyIdempotency(registers, { scope: 'pay', callerOf: () => 'ann' }));
  app.post('/pay', async (request) => {
    Object.assign(request.raw, { ballast: new Array(BALLAST_LENGTH).fill(0) });
    return { id: request.id };
  });
  await app.ready();
  const send = await clientOf(app.routing);

  const profiler = new GCProfiler();
  profiler.start();
  for (let number = 0; number < REQUESTS; number += 1) expect((await send({ key: `cart-${number}` })).status).toBe(200);
  const promoted = profiler
    .stop()
    .statistics.filter(({ gcType }) => gcType === 'Scavenge')
    .map(({ beforeGC, afterGC }) => oldBytesIn(afterGC.heapSpaceStatistics) - oldBytesIn(beforeGC.heapSpaceStatistics));

  expect(promoted.length).toBeGreaterThan(2);
  expect(promoted.reduce((sum, bytes) => sum + bytes) / REQUESTS).toBeLessThan(BALLAST_BYTES / 2);
});
