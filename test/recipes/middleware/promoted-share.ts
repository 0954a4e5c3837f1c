import { GCProfiler, type HeapSpaceStatistics } from 'node:v8';
import fastify from 'fastify';
import { fastifyIdempotency } from '../../../src/recipes/index.ts';
import { createMemoryRegisters } from '../../../src/testing/index.ts';

/* Serves large requests, and prints the share of their bytes that has reached V8's old generation. */

const REQUESTS = 500;
/** An array of this length takes 100 KB, and is still allocated in the young generation. */
const BALLAST_LENGTH = 12_500;
const BALLAST_BYTES = 8 * BALLAST_LENGTH;

const oldBytesIn = (spaces: HeapSpaceStatistics[]) =>
  spaces.find(({ spaceName }) => spaceName === 'old_space')?.spaceUsedSize ?? Number.NaN;

const registers = createMemoryRegisters({ timeoutMs: 30_000 });
const app = fastify();
await app.register(fastifyIdempotency(registers, { scope: 'pay', callerOf: () => 'ann' }));
app.post('/pay', async (request) => {
  Object.assign(request.raw, { ballast: new Array(BALLAST_LENGTH).fill(0) });
  return { id: request.id };
});
const url = await app.listen({ host: '127.0.0.1', port: 0 });

const profiler = new GCProfiler();
profiler.start();
for (let number = 0; number < REQUESTS; number += 1) {
  const headers = { 'Idempotency-Key': `cart-${number}`, 'Content-Type': 'application/json' };
  const response = await fetch(`${url}/pay`, { method: 'POST', headers, body: '{}' });
  const body = await response.text();
  if (!response.ok) throw new Error(body);
}
const promoted = profiler
  .stop()
  .statistics.filter(({ gcType }) => gcType === 'Scavenge')
  .map(({ beforeGC, afterGC }) => oldBytesIn(afterGC.heapSpaceStatistics) - oldBytesIn(beforeGC.heapSpaceStatistics));

const share = promoted.reduce((sum, bytes) => sum + bytes) / (REQUESTS * BALLAST_BYTES);
console.log(JSON.stringify({ collections: promoted.length, share }));
await app.close();
await registers[Symbol.asyncDispose]();
