import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { decodeResults, encodeEntries, type FrameEntry, type FrameResult } from '../../../src/common/contract/frame.ts';
import { type ServiceWorld, startServiceWorld } from '../../support/service-world.ts';

let world: ServiceWorld;
beforeAll(async () => {
  world = await startServiceWorld({ valueBytesMax: 10_000 });
});
afterAll(() => world.close());
beforeEach(() => {
  const { member, failures } = world;
  member.decisions.clear();
  for (const list of [member.writes, member.reads, member.nextWrites, member.nextReads, failures]) list.length = 0;
});

const entry = (name: string, value = '', opId = ''): FrameEntry => ({ name, opId, value: Buffer.from(value) });

/** Sends a frame, and reads the one that answers it, with bodies as text. */
async function ask(verb: 'write' | 'read', scope: string, entries: readonly FrameEntry[], on = world) {
  const { payload, code } = await on.request(`register.batch.${verb}.${scope}`, encodeEntries(entries));
  expect(code).toBeUndefined();
  return decodeResults(payload).map(shown);
}

const shown = ({ body, ...rest }: FrameResult) => ({ ...rest, body: Buffer.from(body).toString() });

describe('a frame of writes', () => {
  test('is answered in its order, with nothing that the caller knows already', async () => {
    world.member.hold('orders.2', 'bob', 'of-bob');
    world.member.hold('orders.3', 'carol', 'op-3');
    const entries = [1, 2, 3].map((number) => entry(`orders.${number}`, 'alice', `op-${number}`));
    expect(await ask('write', 'orders', entries)).toEqual([
      { outcome: 'won', code: 0, ballot: '3/n1/7', winner: '', body: '' },
      { outcome: 'lost', code: 409, ballot: '3/n1/7', winner: 'of-bob', body: 'bob' },
      { outcome: 'lost', code: 422, ballot: '3/n1/7', winner: '', body: 'carol' },
    ]);
    expect(world.member.writes).toMatchObject(
      entries.map(({ name, opId }) => ({ name, opId, value: Buffer.from('alice') })),
    );
  });

  test('is told the operation id that the service made up where it brought none', async () => {
    const [result] = await ask('write', 'orders', [entry('orders.17', 'alice')]);
    expect(result).toMatchObject({ outcome: 'won', winner: expect.stringMatching(/^made-up-/) });
    expect(world.member.writes[0]?.opId).toBe(result?.winner);
  });

  test('has what is refused in it refused alone: names outside the scope, ill-formed names and ids, values too large', async () => {
    const entries = [
      entry('orders.17', 'a'),
      entry('ordersX', 'a'),
      entry('other.17', 'a'),
      entry('orders..17', 'a'),
      entry('orders.18', 'a', ' op'),
      entry('orders.19', 'x'.repeat(10_001)),
      entry('orders', 'a'),
    ];
    const results = await ask('write', 'orders', entries);
    expect(results.map(({ outcome, code }) => [outcome, code])).toEqual([
      ['won', 0],
      ['refused', 403],
      ['refused', 403],
      ['refused', 400],
      ['refused', 400],
      ['refused', 413],
      ['won', 0],
    ]);
    expect(results[1]?.body).toMatch(/Register ordersX is outside the scope of this batch/);
    expect(world.member.writes.map(({ name }) => name)).toEqual(['orders.17', 'orders']);
  });

  test('covers a scope of several tokens, and no more than it', async () => {
    const results = await ask('write', 'orders.eu', [entry('orders.eu.1', 'a'), entry('orders.us.1', 'a')]);
    expect(results.map(({ code }) => code)).toEqual([0, 403]);
  });

  test('says unknown of a write alone that the member threw at, or did not find out about', async () => {
    const { member, failures } = world;
    member.nextWrites.push(
      () => {
        throw new Error('the disk is gone');
      },
      () => sleep(5).then(() => ({ outcome: 'unknown' }) as const),
    );
    const results = await ask('write', 'o', [entry('o.1', 'a', 'op-1'), entry('o.2', 'a', 'op-2'), entry('o.3', 'a')]);
    expect(results.map(({ outcome, code }) => [outcome, code])).toEqual([
      ['unknown', 504],
      ['unknown', 504],
      ['won', 0],
    ]);
    expect(results[1]?.body).toMatch(/op-2/);
    expect(failures).toHaveLength(1);
  });

  test('is answered once, however often the member answers for each', async () => {
    world.member.answersEach = 3;
    const results = await ask('write', 'o', [entry('o.1', 'a'), entry('o.2', 'b')]);
    world.member.answersEach = 1;
    expect(results.map(({ outcome }) => outcome)).toEqual(['won', 'won']);
  });

  test('without entries has an answer without entries', async () => {
    expect(await ask('write', 'o', [])).toEqual([]);
  });

  test('that is no whole frame is refused, and nothing is started', async () => {
    const cut = encodeEntries([entry('o.1', 'a'), entry('o.2', 'b')]).subarray(0, -1);
    expect(await world.request('register.batch.write.o', cut)).toMatchObject({
      outcome: 'refused',
      code: '400',
      error: expect.stringMatching(/ends within an entry.*Nothing was started/),
    });
    expect(world.member.writes).toEqual([]);
  });

  test('of a version that is not known here is refused with that version, and nothing is started', async () => {
    const [, ...later] = encodeEntries([entry('o.1', 'a')]);
    expect(await world.request('register.batch.write.o', Uint8Array.of(2, ...later))).toMatchObject({
      outcome: 'refused',
      code: '400',
      error: expect.stringMatching(/has version 2.*supports version 1.*Nothing was started/),
    });
    expect(world.member.writes).toEqual([]);
  });

  test('is refused at a reply subject that is nobody’s inbox', async () => {
    const replies = world.client.subscribe('smith', { max: 1 });
    world.client.publish('register.batch.write.o', encodeEntries([entry('o.1', 'a')]), { reply: 'smith' });
    for await (const { headers } of replies) expect(headers?.get('Nats-Service-Error-Code')).toBe('400');
    expect(world.member.writes).toEqual([]);
  });
});

describe('a frame of reads', () => {
  test('tells values, and what is empty', async () => {
    world.member.hold('orders.1', 'alice', 'of-alice');
    expect(await ask('read', 'orders', [entry('orders.1'), entry('orders.2'), entry('other')])).toEqual([
      { outcome: 'decided', code: 0, ballot: '3/n1/7', winner: 'of-alice', body: 'alice' },
      { outcome: 'empty', code: 0, ballot: '', winner: '', body: '' },
      { outcome: 'refused', code: 403, ballot: '', winner: '', body: expect.stringMatching(/outside the scope/) },
    ]);
  });
});

describe('a JSON array on the subject of a batch', () => {
  test('is answered as on register.write and register.read, within the scope', async () => {
    const body = [
      { register: 'orders.1', value: 1, opId: 'op-1' },
      { register: 'other.1', value: 1 },
    ];
    const written = await world.request('register.batch.write.orders', JSON.stringify(body));
    expect(written.body).toMatchObject([
      { register: 'orders.1', outcome: 'won', value: 1, winner: 'op-1' },
      { register: 'other.1', outcome: 'refused', code: 403 },
    ]);
    const names = JSON.stringify([{ register: 'orders.1' }, { register: 'other.1' }]);
    const read = await world.request('register.batch.read.orders', names);
    expect(read.body).toMatchObject([
      { outcome: 'decided', value: 1 },
      { outcome: 'refused', code: 403 },
    ]);
    expect(world.member.writes).toHaveLength(1);
  });
});

test('batches of writes are taken by the leader alone, those of reads by any', async () => {
  await world.takeWrites(false);
  const frame = encodeEntries([entry('o.1', 'a')]);
  await expect(world.request('register.batch.write.o', frame)).rejects.toMatchObject({ code: '503' });
  expect(await ask('read', 'o', [entry('o.1')])).toMatchObject([{ outcome: 'empty' }]);
  await world.takeWrites(true);
  expect(await ask('write', 'o', [entry('o.1', 'a')])).toMatchObject([{ outcome: 'won' }]);
});

describe('where NATS carries 8,192 bytes', () => {
  let narrow: ServiceWorld;
  beforeAll(async () => {
    narrow = await startServiceWorld({ config: 'max_payload: 8192' });
  });
  afterAll(() => narrow.close());

  test('values that do not fit in the reply are left out, and the others are not', async () => {
    narrow.member.hold('o.1', 'x'.repeat(5_000), 'op-1');
    narrow.member.hold('o.2', 'y'.repeat(4_000), 'op-2');
    narrow.member.hold('o.3', 'z', 'op-3');
    const results = await ask('read', 'o', [entry('o.1'), entry('o.2'), entry('o.3')], narrow);
    expect(results).toMatchObject([
      { outcome: 'decided', code: 0, winner: 'op-1', body: 'x'.repeat(5_000) },
      { outcome: 'decided', code: 413, winner: 'op-2', body: '' },
      { outcome: 'decided', code: 0, winner: 'op-3', body: 'z' },
    ]);
  });

  test('a batch whose outcomes might not fit is refused before anything starts', async () => {
    const entries = Array.from({ length: 60 }, (_, index) => entry(`o.${index}`, 'a'));
    expect(await narrow.request('register.batch.write.o', encodeEntries(entries))).toMatchObject({
      outcome: 'refused',
      code: '413',
      error: expect.stringMatching(/Nothing was started.*parts of 59 or fewer/),
    });
    expect(narrow.member.writes).toEqual([]);
    expect(await ask('write', 'o', entries.slice(0, 59), narrow)).toHaveLength(59);
  });
});
