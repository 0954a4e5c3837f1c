import type { NatsConnection } from 'nats';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { createRegisters, type RegistersOptions } from '../../src/index.ts';
import { type Groups, startGroups } from '../support/groups.ts';

/** The group of each first token. Another one would hide all registers that somebody has written there. */
const PLACES = { leader: 0, invoices: 0, jobs: 1, accounts: 0, orders: 2, carts: 2 };

let groups: Groups;
let connection: NatsConnection;
beforeAll(async () => {
  groups = await startGroups();
  ({ connection } = groups);
});
afterAll(() => groups?.stop());

interface Result {
  readonly outcome: string;
  readonly value: unknown;
}

const firstToken = (name: string) => name.split('.')[0] ?? name;
const together: RegistersOptions = { scopeOf: firstToken };
const alone: RegistersOptions = { scopeOf: () => undefined };

async function request(subject: string, body = ''): Promise<Result> {
  const { headers, data } = await connection.request(subject, body, { timeout: 10_000 });
  return { outcome: headers?.get('Register-Outcome') ?? '', value: Buffer.from(data).toString() };
}

async function requestBatch(subject: string, entry: object): Promise<Result> {
  const reply = await connection.request(subject, JSON.stringify([entry]), { timeout: 10_000 });
  const [result] = reply.json<Result[]>();
  return { outcome: result?.outcome ?? '', value: result?.value };
}

async function firstOf(results: AsyncIterable<Result>): Promise<Result> {
  const all: Result[] = [];
  for await (const { outcome, value } of results) all.push({ outcome, value });
  return all[0] ?? { outcome: 'none', value: undefined };
}

type Write = (name: string, value: string) => Promise<Result>;
type Read = (name: string) => Promise<Result>;

/** Two calls that are made together travel in one message. */
const companionOf = (name: string) => `${name}.companion`;

const WRITES: Record<string, Write> = {
  'a plain request': (name, value) => request(`register.write.${name}`, value),
  'a request to a group': (name, value) => request(`stele.1.write.${name}`, value),
  'a batch in JSON': (register, value) =>
    requestBatch(`register.batch.write.${firstToken(register)}`, { register, value: JSON.parse(value) }),
  'the library, alone': async (name, value) => await createRegisters(connection, alone).write(name, JSON.parse(value)),
  'the library, in a batch': (name, value) => {
    const entries = [name, companionOf(name)].map((each) => ({ name: each, value: JSON.parse(value) }));
    return firstOf(createRegisters(connection, together).writeMany(entries));
  },
};
const READS: Record<string, Read> = {
  'a plain request': (name) => request(`register.read.${name}`),
  'a request to a group': (name) => request(`stele.1.read.${name}`),
  'a batch in JSON': (register) => requestBatch(`register.batch.read.${firstToken(register)}`, { register }),
  'the library, alone': (name) => firstOf(createRegisters(connection, alone).readMany([name])),
  'the library, in a batch': (name) =>
    firstOf(createRegisters(connection, together).readMany([name, companionOf(name)])),
};

describe.each(Object.keys(WRITES))('written by %s', (first) => {
  const id = first.replaceAll(/\W+/g, '-');
  const below = Object.entries(PLACES).map(([token, place]) => ({ name: `${token}.${id}`, place }));
  const ofOneToken = ['a', 'b', 'c', 'd'].map((token) => ({ name: `${token}-${id}`, place: undefined }));

  test.each([...below, ...ofOneToken])('$name is in one group for everybody', async ({ name, place }) => {
    const write = WRITES[first] as Write;
    expect(await write(name, '1')).toMatchObject({ outcome: 'won' });
    for (const [way, again] of Object.entries(WRITES)) {
      const { outcome, value } = await again(name, '2');
      expect({ way, outcome, value: Number(value) }).toEqual({ way, outcome: 'lost', value: 1 });
    }
    for (const [way, read] of Object.entries(READS)) {
      const { outcome, value } = await read(name);
      expect({ way, outcome, value: Number(value) }).toEqual({ way, outcome: 'decided', value: 1 });
    }
    expect(groups.decidersOf(name)).toEqual(place === undefined ? [expect.any(Number)] : [place]);
  });
});

test('the library sends batches here, which the tests above rely on', async () => {
  const subjects: string[] = [];
  const subscription = connection.subscribe('stele.*.batch.*.>', {
    callback: (_, { subject }) => subjects.push(subject),
  });
  await connection.flush();
  await WRITES['the library, in a batch']?.('orders.batched', '1');
  await READS['the library, in a batch']?.('jobs.batched');
  subscription.unsubscribe();
  expect(subjects).toEqual(['stele.2.batch.write.orders', 'stele.1.batch.read.jobs']);
});

test('`watch` and `waitFor` hear the decisions of all groups', async () => {
  const registers = createRegisters(connection);
  const names = Object.keys(PLACES).map((token) => `${token}.watched`);
  const watch = registers.watch('*.watched');
  const found = Promise.all(names.map((name) => registers.waitFor(name)));
  await connection.flush();
  for (const name of names) await registers.write(name, name);
  const heard = new Set<string>();
  for await (const item of watch) if (item.type === 'decided' && heard.add(item.name).size === names.length) break;
  expect([...heard].sort()).toEqual([...names].sort());
  expect((await found).map(({ value }) => value)).toEqual(names);
});

test.each(['register', 'stele.0', 'stele.1', 'stele.2'])('an envelope to %s finds no responders', async (prefix) => {
  const name = `jobs.envelope-${prefix.replace('.', '-')}`;
  const envelope = JSON.stringify({ register: name, value: 1 });
  for (const verb of ['write', 'read'])
    await expect(connection.request(`${prefix}.${verb}`, envelope)).rejects.toMatchObject({ code: '503' });
  expect(await request(`register.read.${name}`)).toMatchObject({ outcome: 'empty' });
  expect(groups.decidersOf(name)).toEqual([]);
});

test('a rule of retirement reaches the group of its name, under any prefix', async () => {
  const registers = createRegisters(connection, { timeoutMs: 30_000 });
  const throughGroup = createRegisters(connection, { timeoutMs: 30_000, prefix: 'stele.1' });
  const scopes = Array.from({ length: 12 }, (_, index) => `retired-${index}`);
  for (const [index, scope] of scopes.entries()) {
    const [retirer, name] = [index % 2 === 0 ? registers : throughGroup, `${scope}.a`];
    await registers.write(name, 1);
    expect(await registers.retire(scope, { dryRun: true })).toEqual({ covered: 1, examples: [name] });
    await retirer.retire(index % 4 < 2 ? scope : name);
    await expect(registers.read(name)).rejects.toMatchObject({ code: 'STELE_RETIRED' });
  }
  expect(new Set(scopes.flatMap((scope) => groups.decidersOf(`${scope}.a`))).size).toBe(3);
});
