import { setImmediate as nextTurn } from 'node:timers/promises';
import { connect, type Msg } from 'nats';
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { Requester } from '../../src/client/requests/requester.ts';
import { decodeEntries } from '../../src/common/contract/frame.ts';
import { createRegisters, type Registers } from '../../src/index.ts';
import { PATIENT, unhurried } from '../support/patient.ts';
import { type ServiceWorld, startServiceWorld } from '../support/service-world.ts';

let world: ServiceWorld;
let registers: Registers;
/** Each message of the client: its subject, and how many registers it speaks of. */
let sent: [subject: string, registers: number][];
const close: (() => Promise<void>)[] = [];
const begin = async (config?: string) => {
  const begun = await startServiceWorld(config === undefined ? {} : { config });
  close.push(() => begun.close());
  world = begun;
  const listener = await connect({ servers: world.server.url, user: 'admin', pass: 'admin' });
  close.push(() => listener.drain());
  sent = [];
  const hear = (_: unknown, { subject, data }: Msg) =>
    void sent.push([subject, subject.includes('.batch.') ? decodeEntries(data).length : 1]);
  for (const subject of ['register.write.>', 'register.read.>', 'register.batch.>']) {
    listener.subscribe(subject, { callback: hear });
  }
  await listener.flush();
  registers = createRegisters(world.client, PATIENT);
};
beforeEach(() => begin());
afterEach(async () => {
  for (const end of close.splice(0).reverse()) await end();
});

const names = (count: number, scope = 'orders') => Array.from({ length: count }, (_, index) => `${scope}.${index}`);
const never = () => new Promise<never>(() => undefined);
const caught = (promise: Promise<unknown>) =>
  promise.then(
    () => undefined,
    (error: unknown) => error,
  );

describe('calls', () => {
  test('of one turn leave in one message for each scope and kind, and a lone one as a plain request', async () => {
    const writes = [...names(3), ...names(2, 'users'), 'leader.epoch-9', 'flat'];
    const results = await Promise.all(writes.map((name) => registers.write(name, name)));
    expect(results.map(({ outcome, name, value }) => [outcome, name, value])).toEqual(
      writes.map((name) => ['won', name, name]),
    );
    expect(await Promise.all(writes.slice(0, 4).map((name) => registers.read(name)))).toEqual(writes.slice(0, 4));
    await expect.poll(() => sent.length).toBe(6);
    expect(Object.fromEntries(sent)).toEqual({
      'register.batch.write.orders': 3,
      'register.batch.write.users': 2,
      'register.write.leader.epoch-9': 1,
      'register.write.flat': 1,
      'register.batch.read.orders': 3,
      'register.read.users.0': 1,
    });
  });

  test('that were answered together, and call again at once, travel together again', async () => {
    const call = async (name: string) => {
      for (const round of [1, 2, 3]) await registers.write(`${name}.${round}`, round);
    };
    await Promise.all(names(50).map(call));
    await expect.poll(() => sent).toEqual(Array(3).fill(['register.batch.write.orders', 50]));
  });

  test('that come while others are under way gather', async () => {
    let release: (answer: { readonly outcome: 'unknown' }) => void = () => undefined;
    const held = new Promise<{ readonly outcome: 'unknown' }>((resolve) => {
      release = resolve;
    });
    world.member.nextWrites.push(...Array(2).fill(() => held));
    const calls: Promise<unknown>[] = [];
    // No time passes, so the client does not lose its patience with those under way.
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    for (const name of names(10)) {
      calls.push(registers.write(name, 1));
      await nextTurn();
    }
    vi.useRealTimers();
    release({ outcome: 'unknown' });
    await Promise.all(calls);
    await expect.poll(() => sent.slice(0, 3).map(([, count]) => count)).toEqual([1, 1, 8]);
  });

  test('do not wait for the end of those that nobody answers', async () => {
    world.member.nextWrites.push(never, never);
    const endless = createRegisters(world.client, { timeoutMs: 3_600_000, tryTimeoutMs: 3_600_000 });
    for (const [index, name] of names(2).entries()) {
      void caught(endless.write(name, 1));
      await expect.poll(() => world.member.writes.length).toBe(index + 1);
    }
    expect(await endless.write('orders.2', 1)).toMatchObject({ outcome: 'won' });
    expect(world.member.writes.map(({ name }) => name)).toEqual(names(3));
  });

  test('that wait in the client for longer than a try may take are sent once, each with the time of a whole try', async () => {
    world.member.writeMs = 100;
    const { attemptBatch } = Requester.prototype;
    const unhurriedly = vi.spyOn(Requester.prototype, 'attemptBatch').mockImplementation(function (
      this: Requester,
      subject,
      frame,
      options,
    ) {
      return attemptBatch.call(this, subject, frame, { ...options, timeoutMs: PATIENT.timeoutMs });
    });
    onTestFinished(() => unhurriedly.mockRestore());
    const patient = createRegisters(world.client, { timeoutMs: 180_000, tryTimeoutMs: 50 });
    const many = names(10_000);
    const results = await Promise.all(many.map((name) => patient.write(name, 1)));
    expect(results.filter(({ outcome }) => outcome === 'won')).toHaveLength(many.length);
    expect(world.member.writes).toHaveLength(many.length);
    expect(new Set(unhurriedly.mock.calls.map(([, , { timeoutMs }]) => timeoutMs))).toEqual(new Set([50]));
  });

  test('that have just enough time to travel with others are sent, although the program is busy for a moment', async () => {
    const brief = createRegisters(world.client, { timeoutMs: 30_010, tryTimeoutMs: 60_000 });
    const writes = names(3).map((name) => brief.write(name, 1));
    // They leave once this turn is over.
    for (const untilMs = performance.now() + 20; performance.now() < untilMs;);
    expect((await Promise.all(writes)).map(({ outcome }) => outcome)).toEqual(['won', 'won', 'won']);
  });

  test('go in the scope that the program says, or alone', async () => {
    const byTwo = createRegisters(world.client, {
      ...PATIENT,
      scopeOf: (name) => name.split('.').slice(0, 2).join('.'),
    });
    await Promise.all(['a.b.1', 'a.b.2', 'a.c.1'].map((name) => byTwo.write(name, 1)));
    const none = createRegisters(world.client, { ...PATIENT, scopeOf: () => undefined });
    await Promise.all(['a.d.1', 'a.d.2'].map((name) => none.write(name, 1)));
    await expect.poll(() => sent.length).toBe(4);
    expect(sent.map(([subject]) => subject).sort()).toEqual([
      'register.batch.write.a.b',
      'register.write.a.c.1',
      'register.write.a.d.1',
      'register.write.a.d.2',
    ]);
  });
});

describe('each call in a message', () => {
  test('has an outcome of its own: one that is refused, lost or unknown changes none of the others', async () => {
    world.member.hold('orders.1', '"bob"', 'of-bob');
    world.member.nextWrites.push(() => ({ outcome: 'refused', code: 400, error: 'It is 400.' }));
    world.member.carriesOut = true;
    const [refused, lost, won] = await Promise.all(names(3).map((name) => registers.write(name, 1).catch((e) => e)));
    expect(refused).toMatchObject({ code: 'STELE_REFUSED', status: 400, message: expect.stringMatching(/orders\.0/) });
    expect(lost).toMatchObject({ outcome: 'lost', value: 'bob', winner: 'of-bob' });
    expect(won).toMatchObject({ outcome: 'won', value: 1 });
  });

  test('is tried again with its own operation id where the whole message was not answered', async () => {
    world.member.carriesOut = true;
    world.member.nextWrites.push(never);
    const impatient = createRegisters(unhurried(world.client, [1]), { ...PATIENT, tryTimeoutMs: 150 });
    const results = await Promise.all(names(3).map((name) => impatient.write(name, 1)));
    expect(results.map(({ outcome }) => outcome)).toEqual(['won', 'won', 'won']);
    for (const { name, opId } of results) {
      const tries = world.member.writes.filter((write) => write.name === name);
      expect(tries.length).toBeGreaterThan(1);
      expect(new Set(tries.map((write) => write.opId))).toEqual(new Set([opId]));
    }
  });

  test('that is aborted before the message leaves is not in it', async () => {
    const controller = new AbortController();
    const { signal } = controller;
    const calls = names(3).map((name, index) => caught(registers.write(name, 1, index === 1 ? { signal } : {})));
    controller.abort(new Error('enough'));
    expect(await Promise.all(calls)).toEqual([undefined, new Error('enough'), undefined]);
    expect(world.member.writes.map(({ name }) => name)).toEqual(['orders.0', 'orders.2']);
  });

  test('is refused where nobody serves, for nothing was started', async () => {
    // To NATS the listener is somebody who may answer.
    await close.pop()?.();
    await world.stopService();
    const short = createRegisters(unhurried(world.client), { timeoutMs: 700 });
    for (const error of await Promise.all(names(3).map((name) => caught(short.write(name, 1))))) {
      expect(error).toMatchObject({ code: 'STELE_REFUSED', status: 503, isRetryable: true });
    }
  });
});

test('values that have no room beside the others are asked for one by one', async () => {
  await world.client.close();
  await begin('max_payload: 16384');
  const all = names(5);
  for (const name of all) world.member.hold(name, `"${name.padEnd(9_000, 'x')}"`);
  const values = await Promise.all(all.map((name) => registers.read(name)));
  expect(values).toEqual(all.map((name) => name.padEnd(9_000, 'x')));
  expect(await Promise.all(all.map(async (name) => (await registers.write(name, 1)).value))).toEqual(values);
  const large = names(5, 'large');
  await Promise.all(large.map((name) => registers.write(name, 'y'.repeat(9_000))));
  expect(world.member.decisions.size).toBe(10);
});

test('where NATS does not permit batches the client does without them, and remembers', async () => {
  const users = `{ user: admin, password: admin }, { user: u, password: p, permissions: { publish: { deny: ["register.batch.write.orders"] } } }`;
  await begin(`no_auth_user: admin, authorization: { users: [${users}] }`);
  const client = await connect({ servers: world.server.url, user: 'u', pass: 'p' });
  close.push(() => client.close());
  let denials = 0;
  void (async () => {
    for await (const { type } of client.status()) if (type === 'error') denials += 1;
  })();
  const limited = createRegisters(client, PATIENT);
  for (const round of [1, 2, 3]) {
    const results = await Promise.all(names(5).map((name) => limited.write(`${name}.${round}`, 1)));
    expect(results.every(({ outcome }) => outcome === 'won')).toBe(true);
  }
  await Promise.all(names(5, 'users').map((name) => limited.write(name, 1)));
  expect(denials).toBe(1);
  await expect.poll(() => sent.length).toBe(16);
  expect(sent.filter(([subject]) => subject.includes('.batch.'))).toEqual([['register.batch.write.users', 5]]);
});

test('100,000 calls at once are all answered', async () => {
  const patient = createRegisters(world.client, { timeoutMs: 180_000, tryTimeoutMs: 60_000 });
  const results = await Promise.all(names(100_000).map((name) => patient.write(name, 1)));
  expect(results.every(({ outcome }) => outcome === 'won')).toBe(true);
  expect(sent.length).toBeLessThan(500);
});
