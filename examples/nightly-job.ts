// Cron starts this on several machines. One sends tonight's report. End it with `kill -9`, and another takes over.
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'nats';
import { createRegisters, SteleError } from 'stele';
import { type IdempotentRun, runIdempotent } from 'stele/recipes';

const servers = process.env.STELE_NATS ?? 'nats://127.0.0.1:4222';
const nats = await connect({ servers, maxReconnectAttempts: -1, timeout: 5_000 });
const registers = createRegisters(nats);

// An attempt may find part of the work done. Give `id` to the mail server, so that it can drop a duplicate.
async function sendReport({ attempt, signal }: IdempotentRun) {
  for (let page = 1; page <= 4; page += 1) {
    console.log(`attempt ${attempt} sends page ${page}`);
    await sleep(500, undefined, { signal });
  }
  return { sentBy: process.pid };
}

async function tonight() {
  const day = new Date().toISOString().slice(0, 10);
  const job = { scope: 'nightly', caller: 'reports', key: day, payload: null, leaseMs: 5_000 };
  for (;;) {
    try {
      return await runIdempotent(registers, job, sendReport);
    } catch (error) {
      // Another instance is at work, the members are away, or this instance has lost its lease.
      const isLeaseLost = error instanceof Error && error.name === 'AbortError';
      if (!isLeaseLost && !(SteleError.is(error) && error.isRetryable)) throw error;
      await sleep(1_000);
    }
  }
}

console.log(`process ${process.pid} stands by`);
const { result, attempt } = await tonight();
console.log(`the report was sent by process ${result.sentBy}, in attempt ${attempt}`);
await nats.close();
