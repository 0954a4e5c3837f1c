// Start this in several terminals, and type a number into one. All of them apply it, also after an outage or a restart.
import { createInterface } from 'node:readline';
import { connect } from 'nats';
import { createRegisters, SteleError } from 'stele';
import { Cell } from 'stele/recipes';

const servers = process.env.STELE_NATS ?? 'nats://127.0.0.1:4222';
const nats = await connect({ servers, maxReconnectAttempts: -1, timeout: 5_000 });
const DEFAULTS = { rate: 100, burst: 10 };
const limits = new Cell<typeof DEFAULTS>(createRegisters(nats), 'config.limits');
const shutdown = new AbortController();
const { signal } = shutdown;

async function apply(): Promise<void> {
  for await (const { version, value = DEFAULTS } of limits.follow({ signal })) {
    console.log(`version ${version}: rate ${value.rate}, burst ${value.burst}`);
  }
}

async function edit(): Promise<void> {
  for await (const line of createInterface({ input: process.stdin })) {
    try {
      // It keeps the other fields, even if somebody changes them at the same time.
      const { rate } = await limits.update((value = DEFAULTS) => ({ ...value, rate: Number(line) }));
      console.log(`saved rate ${rate}`);
    } catch (error) {
      if (!SteleError.is(error)) throw error;
      console.log(`failed: ${error.message}`);
    }
  }
  shutdown.abort();
}

await Promise.all([apply(), edit()]).catch((error) => {
  if (error !== signal.reason) throw error;
});
await nats.close();
