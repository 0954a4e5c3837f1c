import { setTimeout as sleep } from 'node:timers/promises';
import { createRegisters } from '../../../src/index.ts';
import { runIdempotent, withIdempotencyKey } from '../../../src/recipes/index.ts';
import { createMemoryRegisters } from '../../../src/testing/index.ts';
import { MemoryCluster } from '../../../src/testing/memory-cluster.ts';

/* A program that has no socket to keep it alive. It must reach its last line, and then end by itself. */

const options = { scope: 's', caller: 'ann', key: 'k', payload: 1, waitMs: 0 };

const cluster = new MemoryCluster();
await cluster.ready;
const client = createRegisters(cluster.connection);
const hung = { ...options, leaseMs: 250, leaseMsMax: 250 };
await new Promise<void>((begin) => void runIdempotent(client, hung, () => new Promise(() => begin())));
await client[Symbol.asyncDispose]();

const registers = createMemoryRegisters({ timeoutMs: 200 });
const handler = () => sleep(500).then(() => registers.loseMajority().then(() => 1));
const calls = await Promise.allSettled([
  ...['a', 'b', 'c'].map((key) => withIdempotencyKey(registers, key, handler)),
  runIdempotent(registers, { ...options, leaseMs: 1_500 }, handler),
]);
process.stdout.write(`${calls.filter(({ status }) => status === 'rejected').length} failed`);
