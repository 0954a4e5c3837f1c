// Four copies of a service wake up at midnight to send the same report. It is sent once, and all of them know how it went.
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'nats';
import { createRegisters } from 'stele';
import { runOnce } from 'stele/recipes';

const servers = process.env.STELE_NATS ?? 'nats://127.0.0.1:4222';
const nats = await connect({ servers, maxReconnectAttempts: -1, timeout: 5_000 });
const registers = createRegisters(nats);
const job = `reports.${Date.now()}`;

async function midnight(worker: string): Promise<void> {
  const result = await runOnce(registers, job, worker, async () => {
    console.log(`${worker} sends the report …`);
    await sleep(500);
    return { pages: 12, sentBy: worker };
  });
  console.log(`${worker} knows: ${result.pages} pages, sent by ${result.sentBy}`);
}

await Promise.all(['web-1', 'web-2', 'web-3', 'web-4'].map(midnight));
await nats.close();
