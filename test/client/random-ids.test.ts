import { createHash } from 'node:crypto';
import { beforeAll, expect, test } from 'vitest';
import { BadInputError, createRegisters, type RegisterClient, RetiredError } from '../../src/index.ts';
import { startTestCluster, type TestCluster } from '../../src/testing/index.ts';
import { connectTo } from '../support/connect.ts';
import { startNatsServer } from '../support/nats-server.ts';
import { undoAfterFile } from '../support/undo.ts';

const DIGITS = '0123456789ABCDEFGHJKMNPQRSTVWXYZ';
const OLD_ULID = '01ARZ3NDEKTSV4RRFFQ69G5FAV';
/** Ids of 128 bits in base 32. */
const RANDOM_IDS = Array.from({ length: 50 }, (_, seed) => {
  const bytes = createHash('sha256').update(String(seed)).digest().subarray(0, 26);
  return Array.from(bytes, (byte, at) => DIGITS[byte % (at === 0 ? 8 : 32)]).join('');
});
const ULIDS = Array.from({ length: 300 }, (_, index) => OLD_ULID.slice(0, 22) + (1_000 + index));

let cluster: TestCluster;
let registers: RegisterClient;
beforeAll(async () => {
  cluster = await startTestCluster({ members: 1 });
  undoAfterFile.add(() => cluster.stop());
  registers = createRegisters(await connectTo(cluster.url, {}, undoAfterFile), { timeoutMs: 30_000 });
});

const write = (scope: string, tokens: string[]) =>
  registers.writeMany(tokens.map((token) => ({ name: `${scope}.${token}`, value: 1 })));

test.each([{ keep: '7d' }, { before: '2026-01-01' }])('the mark %j is refused over random ids', async (mark) => {
  const scope = `random-${Object.keys(mark)}`;
  await write(scope, [OLD_ULID, ...RANDOM_IDS]);
  const error = await registers.retire(scope, mark).catch((error: unknown) => error);
  expect(error).toBeInstanceOf(BadInputError);
  expect(String(error)).toMatch(/49 of the 51 .* impossible time.*by name.*Nothing was retired/);
  expect(await registers.read(`${scope}.${OLD_ULID}`)).toBe(1);
});

test('a mark goes on over real ids, of which a few have an impossible time', async () => {
  await write('skewed', [...ULIDS, ...RANDOM_IDS.slice(0, 3)]);
  await registers.retire('skewed', { keep: '7d' });
  await expect(registers.read(`skewed.${ULIDS[0]}`)).rejects.toThrow(RetiredError);
});

test('a mark that exists can be repeated, changed and stopped', async () => {
  await registers.retire('marked', { keep: '7d' });
  await write(
    'marked',
    RANDOM_IDS.filter((id) => id > '04'),
  );
  for (const keep of ['7d', '30d', 'forever']) await registers.retire('marked', { keep });
});

test('a mark of the longest name has no ids to look at', async () => {
  expect(await registers.retire('x'.repeat(255), { keep: '7d' })).toEqual({ isNew: true });
});

test('a user that may retire but not list sets a mark', async () => {
  const users = '{ user: retirer, password: p, permissions: { publish: ["$RETIRE.>", "_INBOX.>"] } }';
  const server = await startNatsServer({ config: `authorization: { users: [${users}] }` });
  undoAfterFile.add(() => server.stop());
  const nats = await connectTo(server.url, { user: 'retirer', pass: 'p' });
  nats.subscribe('$RETIRE.>', { callback: (_, request) => request.respond('{"outcome":"retired","isNew":true}') });
  const retirer = createRegisters(nats, { timeoutMs: 30_000, tryTimeoutMs: 10_000 });
  expect(await retirer.retire('pay', { keep: '7d' })).toEqual({ isNew: true });
});

test('a mark whose check gets no answer is refused, and can be asked for again', async () => {
  const server = await startNatsServer();
  undoAfterFile.add(() => server.stop());
  const nats = await connectTo(server.url);
  const [, asked] = ['register.>', '$RETIRE.>'].map((subject) => nats.subscribe(subject));
  const retiring = createRegisters(nats, { timeoutMs: 200 }).retire('pay', { keep: '7d' });
  await expect(retiring).rejects.toMatchObject({ code: 'STELE_REFUSED', status: 503, isRetryable: true });
  expect(asked?.getReceived()).toBe(0);
});
