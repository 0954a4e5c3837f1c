// Start this in several terminals. They take turns. End one with Ctrl-C or `kill -9`, and the others go on.
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'nats';
import { createRegisters } from 'stele';
import { type HeldLock, LockLostError, withLock } from 'stele/recipes';

const nats = await connect({
  servers: process.env.STELE_NATS ?? 'nats://127.0.0.1:4222',
  maxReconnectAttempts: -1,
  timeout: 5_000,
});
const registers = createRegisters(nats);
const shutdown = new AbortController();
process.on('SIGINT', () => shutdown.abort());

async function syncMailbox({ token, signal }: HeldLock): Promise<void> {
  // Send the token with every change, so that a database can refuse a holder that was paused.
  console.log(`${new Date().toISOString()} process ${process.pid} begins with token ${token}`);
  await sleep(500, undefined, { signal }).finally(() => {
    console.log(`${new Date().toISOString()} process ${process.pid} ends`);
  });
}

const lock = { scope: 'mailboxes', key: 'ada@example.com', keep: '1h', leaseMs: 5_000, signal: shutdown.signal };
while (!shutdown.signal.aborted) {
  await withLock(registers, lock, syncMailbox).catch((error) => {
    if (LockLostError.is(error)) console.log(error.message);
    else if (!shutdown.signal.aborted) throw error;
  });
}
await nats.close();
