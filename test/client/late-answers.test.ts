import { connect as connect3 } from '@nats-io/transport-node';
import { connect as connect2 } from 'nats';
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { type ReadResult, refused, type WriteResult } from '../../src/common/contract/outcomes.ts';
import { type Connection, createRegisters } from '../../src/index.ts';
import { unhurried } from '../support/patient.ts';
import { ballotOf } from '../support/paxos.ts';
import { type ServiceWorld, startServiceWorld } from '../support/service-world.ts';

const TIMES = { timeoutMs: 3_600_000, tryTimeoutMs: 20 };
const PERMITTING = (deny: string) => `no_auth_user: all, authorization: { users: [
  { user: all, password: p }, { user: client, password: p, permissions: { publish: { deny: [${deny}] } } } ] }`;

describe.each([
  ['nats 2', connect2],
  ['nats-core 3', connect3],
])('over %s', (_, connect) => {
  let world: ServiceWorld;
  let connection: Awaited<ReturnType<typeof connect>>;
  /** The requests that have reached the member. It answers none by itself. */
  let writes: { win: () => void; answer: (result: WriteResult) => void }[];
  let reads: ((result: ReadResult) => void)[];
  const openRequests = (): number => Object(connection).protocol.muxSubscriptions.size();
  const until = (requests: unknown[], count: number) =>
    expect.poll(() => requests.length).toBeGreaterThanOrEqual(count);

  beforeEach(async () => {
    world = await startServiceWorld({ config: PERMITTING('"other"') });
    connection = await connect({ servers: world.server.url, user: 'client', pass: 'p' });
    [writes, reads] = [[], []];
    vi.spyOn(world.member, 'write').mockImplementation((_, proposal, answer) => {
      writes.push({ answer, win: () => answer({ outcome: 'won', decision: { ballot: ballotOf(1), proposal } }) });
    });
    vi.spyOn(world.member, 'read').mockImplementation((_, answer) => void reads.push(answer));
  });
  afterEach(async () => {
    await connection.close();
    await world.close();
  });

  test.each([[['flat']], [['a.1']], [['a.1', 'a.2']]])(
    'the answer to the first attempt settles %j, and leaves no request open',
    async (names) => {
      const registers = createRegisters(connection, TIMES);
      const results = Promise.all(names.map((name) => registers.write(name, 1)));
      await until(writes, 3 * names.length);
      for (const { win } of writes.slice(0, names.length)) win();
      expect(await results).toMatchObject(names.map(() => ({ outcome: 'won' })));
      expect(openRequests()).toBe(0);
    },
  );

  test('a connection that can only request gets late answers too', async () => {
    const wrapped = { request: connection.request.bind(connection) } as unknown as Connection;
    const result = createRegisters(wrapped, TIMES).write('a.1', 1);
    await until(writes, 2);
    writes[0]?.win();
    expect(await result).toMatchObject({ outcome: 'won' });
  });

  test('a read takes a late answer only to a request of its own', async () => {
    const registers = createRegisters(connection, TIMES);
    const first = registers.read('a.1');
    await until(reads, 2);
    const second = registers.read('a.1');
    reads[0]?.({ outcome: 'empty' });
    expect(await first).toBeUndefined();
    world.member.hold('a.1', '7');
    vi.mocked(world.member.read).mockRestore();
    expect(await second).toBe(7);
    expect(openRequests()).toBe(0);
  });

  test('a message stays open for the calls that are left, and no longer', async () => {
    const registers = createRegisters(connection, TIMES);
    const leaving = new AbortController();
    const aborted = registers.write('a.1', 1, { signal: leaving.signal }).catch((error: unknown) => error);
    const brief = registers.write('a.2', 1, { timeoutMs: 600 }).catch((error: unknown) => error);
    const staying = registers.write('a.3', 1);
    await until(writes, 3);
    leaving.abort();
    expect([await aborted, await brief]).toMatchObject([{ code: 'STELE_UNKNOWN' }, { code: 'STELE_UNKNOWN' }]);
    for (const { win } of writes.slice(0, 3)) win();
    expect(await staying).toMatchObject({ outcome: 'won' });
    expect(openRequests()).toBe(0);
  });

  test.each([
    ['all attempts leave no doubt', 0, 'STELE_REFUSED'],
    ['later attempts say nothing about the first', 1, 'STELE_UNKNOWN'],
  ])('late refusals of %s', async (_, unanswered, code) => {
    const result = createRegisters(connection, { ...TIMES, tryTimeoutMs: 500 }).write('a.1', 1);
    await until(writes, 2);
    vi.mocked(world.member.write).mockImplementation((_name, _proposal, answer) => answer(refused(400, 'No.')));
    for (const { answer } of writes.slice(unanswered)) answer(refused(400, 'No.'));
    await expect(result).rejects.toMatchObject({ code });
    expect(openRequests()).toBe(0);
  });

  test('the error has the reason of the latest attempt, although the first one times out after it', async () => {
    vi.mocked(world.member.write)
      .mockImplementationOnce(() => undefined)
      .mockImplementation((_name, _proposal, answer) => answer(refused(503, 'It is joining.')));
    const result = createRegisters(unhurried(connection, [1]), { timeoutMs: 2_000, tryTimeoutMs: 1_000 }).write('a', 1);
    await expect(result).rejects.toMatchObject({ code: 'STELE_UNKNOWN', message: expect.stringContaining('joining') });
  });

  test('a call keeps a bounded number of requests open, among them its first', async () => {
    // The values must differ, because nats-core 3.5 makes the reply subject of each request from one.
    const { random } = Math;
    const shortestPauses = vi.spyOn(Math, 'random').mockImplementation(() => random() / 1_000);
    onTestFinished(() => shortestPauses.mockRestore());
    const result = createRegisters(connection, TIMES).write('a.1', 1);
    await until(writes, 20);
    expect([16, 17]).toContain(openRequests());
    writes[0]?.win();
    expect(await result).toMatchObject({ outcome: 'won' });
    expect(openRequests()).toBe(0);
  });

  test('an overdue request does not take the denial of a later one', async () => {
    const result = createRegisters(connection, { ...TIMES, tryTimeoutMs: 200 })
      .read('a.1')
      .catch((error: unknown) => error);
    await until(reads, 2);
    await world.server.reload(PERMITTING('"register.>"'));
    expect(await result).toMatchObject({ status: 403 });
    expect(openRequests()).toBe(0);
  });
});
