import { beforeAll, expect, test, vi } from 'vitest';
import {
  BadInputError,
  createRegisters,
  type RegisterClient,
  RetiredError,
  type RetireOptions,
} from '../../src/index.ts';
import { runIdempotent } from '../../src/recipes/index.ts';
import { startTestCluster, type TestCluster } from '../../src/testing/index.ts';
import { connectTo } from '../support/connect.ts';
import { startNatsServer } from '../support/nats-server.ts';
import { undoAfterFile } from '../support/undo.ts';

const PATIENT = { timeoutMs: 30_000, tryTimeoutMs: 10_000 };
const USERS = `authorization: { users: [
  { user: operator, password: p }
  { user: service, password: p, permissions: { publish: { deny: ["$RETIRE.>"] } } }
] }`;

let cluster: TestCluster;
let registers: RegisterClient;
/** A server with users, and without members. */
let bareUrl: string;
beforeAll(async () => {
  cluster = await startTestCluster({ members: 1 });
  undoAfterFile.add(() => cluster.stop());
  registers = createRegisters(await connectTo(cluster.url, {}, undoAfterFile), PATIENT);
  const bare = await startNatsServer({ config: USERS });
  undoAfterFile.add(() => bare.stop());
  bareUrl = bare.url;
});

test('nothing that may have been meant as a mark retires the whole name', async () => {
  await registers.write('kept.1', 1);
  const marks = [undefined, null, '', Number.NaN, -1, 1.5, new Date(Number.NaN), 'yesterday', [5]];
  const others = [
    { keep: undefined },
    { keep: 7 },
    { befor: 5 },
    { before: 5, keep: '7d' },
    { dryRun: 'no' },
    { strict: true },
    { by: 'a\r\nb' },
  ];
  const notPlain = [null, 5, '7d', new Date(), new Map(), Promise.resolve({}), Object.create({ before: 5 })];
  for (const options of [...marks.map((before) => ({ before })), ...others, ...notPlain]) {
    await expect(registers.retire('kept', options as RetireOptions)).rejects.toThrow(BadInputError);
  }
  for (const name of ['kept.>', '', '_retired']) await expect(registers.retire(name)).rejects.toThrow(BadInputError);
  await expect(registers.retire('kept', { signal: AbortSignal.abort('stop') })).rejects.toBe('stop');
  expect(await registers.read('kept.1')).toBe(1);
});

test('a dry run counts all registers, shows ten, and takes the longest name', async () => {
  const long = 'x'.repeat(255);
  const names = [long, ...Array.from({ length: 30 }, (_, index) => `count.epoch-${index}`)];
  await registers.writeMany(names.map((name) => ({ name, value: 1 })));
  const { covered, examples } = await registers.retire('count', { before: 'epoch-25', dryRun: true });
  expect([covered, examples.length]).toEqual([25, 10]);
  expect(await registers.retire(long, { dryRun: true })).toEqual({ covered: 1, examples: [long] });
});

test.each<[string, string[], RetireOptions, RegExp[]]>([
  ['a mark within a log', ['598', '599'], { before: 599 }, []],
  ['a mark at the end of a log', ['598', '599'], { before: 600 }, []],
  ['a mark past the end', ['99', '599', 'x7000'], { before: 5000 }, [/highest is \S+\.599.*\.600 to \S+\.4999/]],
  ['a date as a number', ['2025-10-31.a'], { before: 20251101 }, [/never cover/, /not a time.*write 2025-11-01\.$/]],
  ['a Unix time', ['2025-10-31', '1'], { before: 1761955200 }, [/not a time.*write 2025-11-01\.$/, /past the end/]],
  ['a date for numbers', ['20251031'], { before: '2025-11-01' }, [/never cover .* a UUIDv7/]],
  ['minutes for months', ['2025-10-31'], { keep: '6m' }, [/6m is 6 minutes.*write 183d/]],
  ['a keep in days', ['2025-10-31'], { keep: '6d' }, []],
  ['a padded number', ['2025-10-31', '17'.padStart(26, '0')], { keep: '6d' }, [/only looks like.*never cover it/]],
  ['the keep of locks._locks', ['keep'], { keep: '1h' }, []],
  ['the keep of keys._keys', ['keep'], { keep: '1h' }, []],
  ['a keep for other names', ['keep'], { keep: '1h' }, [/will never cover/]],
  ['a misspelt name', [], {}, [/Check the spelling/]],
])('a dry run says what looks wrong with %s', async (title, tokens, options, warnings) => {
  const scope = title.replaceAll(' ', '-');
  await registers.writeMany(tokens.map((token) => ({ name: `${scope}.${token}`, value: 1 })));
  const preview = await registers.retire(scope, { ...options, dryRun: true });
  expect(preview.warnings ?? []).toEqual(warnings.map((warning) => expect.stringMatching(warning)));
  await expect(registers.read(`${scope}.1970-01`)).resolves.toBeUndefined();
});

test('a new keep leaves padded numbers alone', async () => {
  const name = `padded.${'17'.padStart(26, '0')}`;
  await registers.retire('padded', { keep: '1s' });
  expect(await registers.write(name, 1)).toMatchObject({ outcome: 'won' });
  await expect(registers.read('padded.01ARZ3NDEKTSV4RRFFQ69G5FAV')).rejects.toThrow(RetiredError);
});

test('a pattern gets the name that covers it', async () => {
  await expect(registers.retire('pay.>')).rejects.toThrow('pay covers all names below it');
});

test('in a batch, only the retired names fail', async () => {
  await registers.retire('batch', { before: 2 });
  const names = ['batch.0', 'batch.2', 'batch.1'];
  const outcomesOf = async (calls: Promise<unknown>[]) =>
    (await Promise.allSettled(calls)).map((one) => (one.status === 'rejected' ? one.reason : 'done'));
  const expected = [new RetiredError('batch.0'), 'done', new RetiredError('batch.1')];
  expect(await outcomesOf(names.map((name) => registers.write(name, 1)))).toEqual(expected);
  expect(await outcomesOf(names.map((name) => registers.read(name)))).toEqual(expected);
});

test('caches heed the rules of their own client, and forget what a member calls retired', async () => {
  const cached = createRegisters(await connectTo(cluster.url), { ...PATIENT, cacheBytesMax: 1_000_000 });
  await Promise.all(['cached.1', 'cached.2'].map((name) => cached.write(name, 1)));
  await using mirror = await cached.mirror('cached.>');
  expect(await mirror.read('cached.1')).toBe(1);
  await cached.retire('cached.1');
  for (const reader of [cached, mirror]) await expect(reader.read('cached.1')).rejects.toThrow(RetiredError);
  await registers.retire('cached.2');
  expect(await cached.read('cached.2')).toBe(1);
  await expect(cached.write('cached.2', 1)).rejects.toThrow(RetiredError);
  await expect(cached.read('cached.2')).rejects.toThrow(RetiredError);
});

test('a list leaves out a register that is retired before its value is read', async () => {
  await Promise.all(['listed.1', 'listed.2'].map((name) => registers.write(name, 1)));
  const reader = createRegisters(await connectTo(cluster.url), PATIENT);
  const find = reader.find.bind(reader);
  vi.spyOn(reader, 'find').mockImplementation((...call) => registers.retire('listed.1').then(() => find(...call)));
  const items = [];
  for await (const item of reader.list('listed.>', { values: true })) items.push(item);
  expect(items).toMatchObject([{ name: 'listed.2', outcome: 'decided' }]);
});

test.each([
  ['service', 403, 30_000],
  ['operator', 503, 1_500],
])('a refusal by NATS names both permissions (%s: %i)', async (user, status, timeoutMs) => {
  const client = createRegisters(await connectTo(bareUrl, { user, pass: 'p' }), { tryTimeoutMs: 30_000 });
  const message = expect.stringMatching(/publish on \$RETIRE\.register\.@\.a,.*subscribe to \$RETIRE\.register\.@\.>/);
  // A busy machine may let an attempt time out, and the call is unknown then.
  const refusal = () => client.retire('a', { timeoutMs }).catch((error: unknown) => error);
  await expect.poll(refusal).toMatchObject({ code: 'STELE_REFUSED', status, message });
});

test('a request is repeated while the members are busy or unsure, and a lasting refusal ends it', async () => {
  const operator = await connectTo(bareUrl, { user: 'operator', pass: 'p' });
  const refused = (code: number) => ({ outcome: 'refused', code, error: 'Not now.' });
  const answers = [
    refused(409),
    refused(429),
    refused(503),
    { outcome: 'unknown' },
    { outcome: 'retired', isNew: false },
  ];
  operator.subscribe('$RETIRE.other.>', { callback: (_, request) => request.respond(JSON.stringify(answers.shift())) });
  const client = createRegisters(operator, { ...PATIENT, prefix: 'other' });
  await expect(client.retire('a')).rejects.toMatchObject({ status: 409, isRetryable: false });
  // The attempt that was unknown may have added the rule.
  expect(await client.retire('a')).toEqual({ isNew: true });
});

test('a service that may not retire keeps idempotency keys once an operator has set the rule', async () => {
  const denied = createRegisters(await connectTo(bareUrl, { user: 'service', pass: 'p' }), PATIENT);
  const service = createRegisters(await connectTo(cluster.url), PATIENT);
  Object.assign(service, { retire: denied.retire.bind(denied) });
  const call = () => runIdempotent(service, { scope: 'pay', caller: 'ann', key: 'k', payload: 1, keep: '7d' }, () => 1);
  await expect(call()).rejects.toThrow('stele retire pay._keys --keep 7d');
  await registers.retire('pay._keys', { keep: '7d' });
  expect(await call()).toMatchObject({ result: 1, isReplay: false });
});
