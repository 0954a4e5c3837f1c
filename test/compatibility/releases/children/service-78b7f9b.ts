// A service that embeds a member, retires names and takes idempotent requests, and its tests, written for 0.2.1.
import { connect, type NatsConnection } from 'nats';
import { createRegisters, type RefusedError, RetiredError, type RetireOutcome, UnknownOutcomeError } from 'stele';
import { createNode, type GivenConnection, initStore, type NodeOptions, type Settings } from 'stele/node';
import { idempotentEndpoint, KeyReusedError, runIdempotent } from 'stele/recipes';
import { createMemoryRegisters, type TestRegisters } from 'stele/testing';

const servers = process.env.STELE_NATS ?? 'nats://127.0.0.1:4222';
const nats = await connect({ servers, maxReconnectAttempts: -1, ignoreAuthErrorAbort: true });
const dataDir = process.env.STELE_DATA ?? '.stele/n1';
await initStore({ dataDir, member: 'n1', members: ['n1'] });

export const connectionOf = (options: NodeOptions): NatsConnection => options.nats;
const borrowed: Omit<NatsConnection, 'close'> = nats;
const options: NodeOptions<GivenConnection> = { nats: borrowed, dataDir, settings: { homeAwayMs: 0 } };
const node = await createNode(options);
export const withoutFloor = (settings: Omit<Settings, 'homeAwayMs'>): Settings => settings;

const registers = createRegisters(nats, { timeoutMs: 60_000 });
for (const name of ['log.1', 'log.2', 'users.17.address']) await registers.write(name, name.length);
const retired: RetireOutcome[] = [await registers.retire('users.17'), await registers.retire('log', { before: 2 })];
console.log(retired.map(({ isNew }) => isNew));
console.log(await registers.read('log.1').catch((error: unknown) => RetiredError.is(error) && error.register));
for await (const { name, value } of registers.list('>', { values: true, limit: 5 })) console.log(name, value);

function isSettled(error: UnknownOutcomeError | RefusedError): string | false {
  return error.isRetryable === false && UnknownOutcomeError.is(error) && error.opId;
}
console.log(isSettled(new UnknownOutcomeError('op-1', 'retired meanwhile', new RetiredError('log.1'), false)));

const call = { scope: 'payments', caller: 'ada', key: 'key-1', payload: { cents: 5 } };
console.log(await runIdempotent(registers, call, ({ attempt }) => ({ attempt })).then(({ result }) => result));
console.log(await runIdempotent(registers, call, () => 'again').then(({ result }) => result));
console.log(
  await runIdempotent(registers, { ...call, payload: 6 }, () => 1).catch((error) => KeyReusedError.is(error)),
);

let orders = 0;
const endpoint = idempotentEndpoint(registers, { scope: 'orders', callerOf: () => 'ada' }, async () => {
  orders += 1;
  return Response.json({ orders }, { status: 201 });
});
for (const body of ['a', 'a', 'b']) {
  const headers = { 'Idempotency-Key': '"key-1"' };
  const response = await endpoint(new Request('http://localhost/orders', { method: 'POST', headers, body }));
  console.log(response.status, response.ok && (await response.text()));
}
await node.drain();
await nats.close();

const memory = createMemoryRegisters();
memory.failNextWrite({ outcome: 'unknown', takesEffect: true });
console.log(await memory.write('a', 1).catch((error) => UnknownOutcomeError.is(error)), await memory.read('a'));
/** Has all methods of that release, and no faults. */
export const faultless: TestRegisters = {
  ...createRegisters(nats),
  failNextWrite: () => undefined,
  loseMajority: async () => undefined,
  restoreMajority: async () => undefined,
};
await memory[Symbol.asyncDispose]();
