// The types of the release that told of gaps, as a program could use them, and doubles for its recipes.
import { connect } from 'nats';
import { createRegisters, type KeptDecision, type Registers, type WatchedDecision, type WatchGap } from 'stele';
import type { MemberStatus, Settings } from 'stele/node';
import { SharedLog, withIdempotencyKey } from 'stele/recipes';

const nats = await connect({ servers: process.env.STELE_NATS ?? 'nats://127.0.0.1:4222' });

/** The type of its field is inferred, and a test replaces the field. */
export class Shop {
  registers = createRegisters(nats);
  orders = createRegisters(nats).typed('orders', { '~standard': { validate: (value: unknown) => ({ value }) } });
  replace(registers: Registers, whole: { [Name in keyof Registers]: Registers[Name] }): void {
    this.registers = registers;
    this.registers = whole;
  }
}
export const inferred = (registers: Registers): ReturnType<typeof createRegisters> => registers;

function describe(item: WatchedDecision<number> | WatchGap): string {
  switch (item.type) {
    case 'decided':
      return `${item.name} ${item.value + 1}`;
    case 'gap':
      return `${item.toMs - item.fromMs} ms`;
  }
}
export const tagOf = ({ type }: WatchedDecision): 'decided' => type;
export async function follow(registers: Registers<number, number>, gaps: WatchGap[]): Promise<void> {
  for await (const item of registers.watch()) {
    if (item.type === 'gap') gaps.push(item);
    else console.log(tagOf(item), item.value + 1);
    console.log(describe(item));
  }
}
const decided = { name: 'a', value: 1, bytes: new Uint8Array(1), ballot: '0/n1/1', winner: 'op-1' };
export const kept: KeptDecision = { ...decided, sequence: 1 };
console.log(describe({ ...decided, type: 'decided', opId: 'op-1' }));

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
};
const silenceOf = ({ probeDelayMs, chargeSilentMs }: Settings): number => probeDelayMs + chargeSilentMs;
console.log(silenceOf(settings));

export const status: MemberStatus = {
  ...{ cluster: 'stele', member: 'n1', members: ['n1'], epoch: 0, state: 'serving', takesWrites: true },
  ...{ incarnation: 1, storeId: 's', registers: 0, commits: 0, pending: 0, settings: {}, clash: null, behindMs: 0 },
  peers: [{ member: 'n2', up: true, incarnation: 1, silentMs: 0 }],
};

const held = new Map<string, unknown>();
const readAndWrite = {
  read: async (name: string) => held.get(name),
  async write(name: string, value: unknown) {
    if (held.has(name)) return { outcome: 'lost', value: held.get(name) };
    held.set(name, value);
    return { outcome: 'won', value };
  },
};
const find = () => Promise.reject(new Error('This test expects no find.'));
for (const double of [readAndWrite, { ...readAndWrite, find }] as unknown as Registers[]) {
  console.log(await withIdempotencyKey(double, 'payments.1', async () => ({ receipt: held.size })));
  const log = new SharedLog<string>(double, 'ledger');
  console.log(await log.append(['a', 'b']));
  for await (const { position, entry } of log.read(1)) console.log(position, entry);
}
await nats.close();
