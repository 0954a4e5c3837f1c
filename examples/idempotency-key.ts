// An impatient customer presses "pay" three times, and once more the next day. There is one receipt.
import { connect } from 'nats';
import { createRegisters } from 'stele';
import { withIdempotencyKey } from 'stele/recipes';

const servers = process.env.STELE_NATS ?? 'nats://127.0.0.1:4222';
const nats = await connect({ servers, maxReconnectAttempts: -1, timeout: 5_000 });
const registers = createRegisters(nats);
const key = `payments.cart-${Date.now()}`;

async function pay(click: string): Promise<void> {
  const receipt = await withIdempotencyKey(registers, key, async () => {
    console.log(`${click}: the handler runs`); // Once, unless this process dies: tell the bank the key too.
    return { paid: 20, receipt: `of the ${click}` };
  });
  console.log(`${click}: ${JSON.stringify(receipt)}`);
}

await Promise.all(['first click', 'second click', 'third click'].map(pay));
await pay('next day');
await nats.close();
