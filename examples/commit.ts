// Two services share one decision: the goods leave the shelf and the money moves, or neither does.
import { connect } from 'nats';
import { createRegisters } from 'stele';
import { commit, fateOf } from 'stele/recipes';

const servers = process.env.STELE_NATS ?? 'nats://127.0.0.1:4222';
const nats = await connect({ servers, maxReconnectAttempts: -1, timeout: 5_000 });
const registers = createRegisters(nats);
const run = Date.now();

/** A service's part: prepared first, then carried out or undone as the commit record says, whoever wrote it. */
async function finish(service: string, order: string): Promise<void> {
  const fate = await fateOf(registers, order, 1_000);
  console.log(`  ${service.padEnd(8)} ${fate === 'committed' ? '✓ carries it out' : '✗ undoes it'}`);
}

async function order(what: string, coordinate: (order: string) => Promise<unknown>): Promise<void> {
  console.log(what);
  const name = `orders-${run}.${what.replaceAll(' ', '-')}`;
  await coordinate(name);
  await Promise.all(['stock', 'payments'].map((service) => finish(service, name)));
}

const yes = Promise.resolve('prepared');
await order('both are prepared', (name) => commit(registers, name, Promise.all([yes, yes])));
await order('the card is declined', (name) => commit(registers, name, Promise.all([yes, Promise.reject('declined')])));
await order('the coordinator dies', async () => undefined);
await nats.close();
