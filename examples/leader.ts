// Start this in several terminals. One process works. End it with Ctrl-C or `kill -9`, and another takes over.
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'nats';
import { createRegisters } from 'stele';
import { lead, type OwnTerm } from 'stele/recipes';

const nats = await connect({
  servers: process.env.STELE_NATS ?? 'nats://127.0.0.1:4222',
  maxReconnectAttempts: -1,
  timeout: 5_000,
});
const shutdown = new AbortController();
process.on('SIGINT', () => shutdown.abort());

async function work({ epoch, signal }: OwnTerm): Promise<void> {
  while (!signal.aborted) {
    // Send the epoch with every change, so that a database can refuse a leader that was paused.
    console.log(`process ${process.pid} works in epoch ${epoch}`);
    await sleep(1_000, undefined, { signal });
  }
}

console.log(`process ${process.pid} campaigns`);
await lead(createRegisters(nats), 'scheduler', work, { signal: shutdown.signal, leaseMs: 5_000 }).catch((error) => {
  if (error !== shutdown.signal.reason) throw error;
});
await nats.close();
