// The doubles of an application's tests, written for the release that told of gaps.
import { RefusedError, type Registers, type WatchedDecision, type WatchGap, type WatchItem } from 'stele';

const id = { winner: 'op-1', opId: 'op-1' };
const decision: WatchedDecision = {
  ...{ type: 'decided', name: 'orders.1', value: { total: 5 }, bytes: new Uint8Array(2), ballot: '0/n1/1' },
  ...id,
};
const gap: WatchGap = { type: 'gap', name: undefined, value: undefined, fromMs: 1, toMs: 3 };
const isDecision = (item: WatchItem): item is WatchedDecision => item.type === 'decided';

/** Is tested without a service. */
function told(item: WatchItem): string {
  if (item.name === undefined) return `lost ${item.toMs - item.fromMs} ms`;
  return `${item.name} by ${item.winner}`;
}
async function* items(): AsyncGenerator<WatchItem, void> {
  yield decision;
  yield gap;
  yield { ...decision, name: 'orders.2' };
}
const all: WatchItem[] = [];
for await (const item of items()) all.push(item);
console.log(
  all.map(told),
  all.filter(isDecision).map(({ name, bytes }) => `${name} ${bytes.length}`),
);

const notDoubled = () => {
  throw new RefusedError(503, 'This is a test.');
};
/** Has all methods of that release. */
const registers: Registers = {
  write: async (name, value) => ({ ...decision, outcome: 'won', name, value }),
  read: async () => decision.value,
  readBytes: async () => decision.bytes,
  find: async (name) => (name === decision.name ? decision : undefined),
  async *writeMany(entries) {
    for await (const entry of entries) yield { ...decision, outcome: 'lost', name: entry.name };
  },
  async *readMany(names) {
    for await (const name of names) yield { outcome: 'empty', name, value: undefined };
  },
  waitFor: async () => decision,
  watch: () => ({
    async *[Symbol.asyncIterator]() {
      yield decision;
    },
    stop: () => undefined,
    [Symbol.asyncDispose]: async () => undefined,
  }),
  decisions: notDoubled,
  mirror: notDoubled,
  typed: notDoubled,
  [Symbol.asyncDispose]: async () => undefined,
};
async function report(from: Registers): Promise<unknown[]> {
  const { outcome } = await from.write('orders.3', 1);
  const found = await from.find('orders.1');
  const many: string[] = [];
  for await (const one of from.readMany(['a', 'b'])) many.push(`${one.name} ${one.outcome}`);
  for await (const item of from.watch('orders.>')) if (item.type === 'decided') many.push(item.name);
  return [outcome, found?.ballot, ...many];
}
console.log(await report(registers));
