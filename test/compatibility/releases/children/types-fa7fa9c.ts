// The types of the release that brought lists, as a program could use them, and doubles for its recipes.
import { connect } from 'nats';
import { createRegisters, type RegisterClient, type Registers, type WatchItem } from 'stele';
import type { createNode, NodeOptions, Settings } from 'stele/node';
import { withIdempotencyKey } from 'stele/recipes';

const nats = await connect({ servers: process.env.STELE_NATS ?? 'nats://127.0.0.1:4222' });
const client: RegisterClient = createRegisters(nats);

async function all<Item>(items: AsyncIterable<Item>): Promise<Item[]> {
  const seen: Item[] = [];
  for await (const item of items) seen.push(item);
  return seen;
}
export async function lengths(from: Pick<RegisterClient<number, number>, 'list'>): Promise<number[]> {
  const items = await all(from.list('orders.>', { values: true }));
  return items.map(({ name, value }) => name.length + (value ?? 0));
}
export const mirrored = async () => all((await client.mirror()).list());
export const bound = (): ReturnType<RegisterClient['list']> => client.list.bind(client)('orders.>');
export const isDecision = (item: WatchItem): item is Extract<WatchItem, { type: 'decided' }> => item.type !== 'gap';

export const drain = ({ nats: given }: NodeOptions) => given.drain();
export const serverOf = (...[options]: Parameters<typeof createNode>) => options.nats.info?.server_name;

/** Has all methods of that release. */
const withList = (registers: Registers): RegisterClient => ({
  ...registers,
  async *list() {
    yield { outcome: 'listed', name: 'orders.1', value: undefined };
  },
  mirror: async () => withList(registers),
  typed: (scope, schema) => client.typed(scope, schema),
});
console.log((await all(withList(client).list())).map(({ name }) => name));

/** Returns the outcomes from an async function, which awaits them. */
const start = async () => client.writeMany([{ name: '..', value: 1 }]);
console.log((await all(await start())).map(({ outcome }) => outcome));

const settings: Settings = {
  valueBytesMax: 100,
  pendingOperationsMax: 100,
  pendingBytesMax: 100,
  operationTimeoutMs: 100,
  phaseTimeoutMs: 100,
  newsDelayMs: 100,
  readGraceMs: 100,
  backoffMinMs: 100,
  backoffMaxMs: 100,
  batchRegistersMax: 100,
  batchBytesMax: 100,
  batchesInFlightMax: 100,
  openingsInFlightMax: 100,
  fullBatchesInFlightMax: 100,
  gatherDelayMs: 100,
  acceptorQueueMax: 100,
  heartbeatMs: 100,
  peerSilentMs: 100,
  drainTimeoutMs: 100,
  decisionsBytesMax: 100,
  probeDelayMs: 100,
  chargeSilentMs: 100,
  acceptorBytesMax: 100,
  lingerMs: 100,
  joinListenMs: 100,
  catchUpPercent: 100,
  homeAwayMs: 100,
};
const awaySecondsOf = ({ homeAwayMs }: Settings): number => homeAwayMs / 1_000;
console.log(awaySecondsOf(settings));

const stored = { name: 'a', bytes: new Uint8Array(1), ballot: '0/n1/1', winner: 'op-1' };
const findAndWrite = {
  find: async () => undefined,
  write: async (_name: string, value: unknown) => ({ ...stored, outcome: 'won', value }),
} as unknown as Registers;
console.log(await withIdempotencyKey(findAndWrite, 'payments.1', async () => ({ receipt: 1 })));
await nats.close();
