// A program of the release that told of gaps, as its guide and docstrings showed it.
import { connect } from 'nats';
import {
  BadInputError,
  createRegisters,
  type KeptDecision,
  type Registers,
  type WatchedDecision,
  type WatchGap,
  type WatchItem,
} from 'stele';
import { claim } from 'stele/recipes';

const nats = await connect({ servers: process.env.STELE_NATS ?? 'nats://127.0.0.1:4222', maxReconnectAttempts: -1 });
await using registers = createRegisters(nats);

const isRefused = (value: unknown) =>
  registers.write('orders.3', value).catch((error: unknown) => BadInputError.is(error) && error.message.split(',')[0]);
console.log(await Promise.all([Number.NaN, new Map(), 1n, [undefined]].map(isRefused)));
console.log((await registers.waitFor('leader.epoch-10', { timeoutMs: 60_000 })).value);

async function ownerOf(from: Registers, name: string): Promise<string | undefined> {
  const found = await from.find(name);
  return found === undefined ? undefined : `${found.winner} ${found.bytes.length}`;
}
console.log(await ownerOf(registers, 'orders.10'));

/** A class of an application's tests. */
class Fake implements Pick<Registers, 'write' | 'find'> {
  readonly #held = new Map<string, Awaited<ReturnType<Registers['write']>>>();
  async write(name: string, value: unknown) {
    const held = this.#held.get(name);
    if (held !== undefined) return { ...held, outcome: 'lost' as const };
    const id = { winner: 'op-1', opId: 'op-1' };
    const won = { outcome: 'won' as const, name, value, bytes: new Uint8Array(), ballot: '1/n1/1', ...id };
    this.#held.set(name, won);
    return won;
  }
  async find(name: string) {
    return this.#held.get(name);
  }
}
console.log(await claim(new Fake() as unknown as Registers, 'users.ada', 'account-17'));

const lengthOf = ({ fromMs, toMs }: WatchGap): boolean => toMs >= fromMs;
const showDecided = ({ name, value }: WatchedDecision | KeptDecision): string => `${name} ${JSON.stringify(value)}`;
function show(item: WatchItem): string {
  switch (item.type) {
    case 'gap':
      return `gap ${lengthOf(item)} ${item.name} ${item.value}`;
    case 'decided':
      return showDecided(item);
  }
}
const seen: string[] = [];
for await (const item of registers.watch('papers.>')) {
  seen.push(show(item));
  if (seen.length === 3) break;
}
console.log(seen);
await nats.close();
