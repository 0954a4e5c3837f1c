// A program of the first release, as its README and docstrings showed it.
import { connect } from 'nats';
import { BadInputError, createRegisters, type Registers, type WatchedDecision, type WriteOutcome } from 'stele';

const nats = await connect({ servers: process.env.STELE_NATS ?? 'nats://127.0.0.1:4222', maxReconnectAttempts: -1 });
const registers: Registers = createRegisters(nats, { timeoutMs: 5_000 });

const claim: WriteOutcome = await registers.write('leader.epoch-9', { owner: 'alice' });
console.log(claim.outcome, claim.value);
console.log(await registers.read('leader.epoch-9'));

/** Ordinary objects of an application. */
class Order {
  readonly total: number;
  readonly note: string | undefined;
  constructor(total: number, note?: string) {
    this.total = total;
    this.note = note;
  }
}
const at = new Date(0);
const order = await registers.write('orders.1', { at, note: undefined, order: new Order(5) }, { opId: 'order-1' });
console.log(
  order.outcome,
  JSON.stringify(order.value),
  new TextDecoder().decode(await registers.readBytes('orders.1')),
);
const circle: { self?: unknown } = {};
circle.self = circle;
console.log(await registers.write('orders.2', circle).catch((error: unknown) => error instanceof BadInputError));

function show({ name, value, bytes, ballot, opId }: WatchedDecision): string {
  return [name.split('.').length, (value as { owner?: string }).owner, bytes.length, ballot !== '', opId].join(' ');
}
async function firstOf(decisions: AsyncIterable<WatchedDecision>): Promise<string> {
  for await (const decision of decisions) return show(decision);
  return 'none';
}
const watch = registers.watch('replicas.>');
await nats.flush();
await registers.write('replicas.1', { owner: 'bob' }, { opId: 'replica-1' });
console.log(await firstOf(watch));

/** What a test of such an application put in the place of the service. */
const fake = {
  read: async (name: string) => `the value of ${name}`,
  readBytes: async () => undefined,
} as Partial<Registers> as Registers;
const readTwice = async (from: Registers) => [await from.read('a'), await from.read('b')];
console.log(await readTwice(fake));

// It goes on through a lost connection, and takes each item for a decision.
const names: string[] = [];
for await (const { name, value } of registers.watch('news.>')) {
  names.push(`${name.toUpperCase()} ${(value as { text: string }).text}`);
  if (names.length === 2) break;
}
console.log(names);
await nats.close();
