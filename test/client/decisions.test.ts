import { cp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '@nats-io/transport-node';
import type { Msg } from 'nats';
import { beforeEach, describe, expect, test, vi } from 'vitest';
import { createRegisters, type Decisions, type KeptDecision, type Registers } from '../../src/index.ts';
import {
  askJetStream,
  createDecisionsStream,
  isInStream,
  jetStreamConfig,
  publishDecisions,
} from '../support/decisions-stream.ts';
import { type NatsServer, startNatsServer } from '../support/nats-server.ts';
import { PATIENT } from '../support/patient.ts';
import { type ServiceWorld, startServiceWorld } from '../support/service-world.ts';
import { undo } from '../support/undo.ts';

let config: string;
let world: ServiceWorld;
let registers: Registers;
beforeEach(async () => {
  const jetStream = await jetStreamConfig();
  undo.add(() => jetStream.remove());
  ({ config } = jetStream);
  world = await startServiceWorld({ config });
  undo.add(() => world.close());
  registers = createRegisters(world.client, PATIENT);
  await createDecisionsStream(world.client);
});

const decide = (...names: string[]) => publishDecisions(world.client, names);
const numbered = (count: number, first = 1) => Array.from({ length: count }, (_, index) => `orders.${first + index}`);

/** Takes decisions until there are so many names. */
async function take(decisions: Decisions, count: number): Promise<string[]> {
  const names = new Set<string>();
  for await (const { name } of decisions) if (names.add(name).size === count) break;
  return [...names];
}

const caught = (promise: Promise<unknown>) =>
  promise.then(
    () => undefined,
    (error: unknown) => error,
  );

describe('decisions', () => {
  test('come from the first one on, each once, with all that is known of them, and go on with new ones', async () => {
    await decide('orders.1', 'orders.2', 'orders.1');
    const seen: KeptDecision[] = [];
    for await (const decision of registers.decisions()) {
      seen.push(decision);
      if (seen.length === 2) await decide('orders.3');
      if (seen.length === 3) break;
    }
    expect(seen.map(({ name, sequence }) => [name, sequence])).toEqual([
      ['orders.1', 1],
      ['orders.2', 2],
      ['orders.3', 3],
    ]);
    expect(seen[0]).toEqual({
      name: 'orders.1',
      value: 'alice',
      bytes: new TextEncoder().encode('"alice"'),
      ballot: '2/n3/5',
      winner: 'op-1',
      sequence: 1,
    });
  });

  test('come over a connection of nats-core 3, more than one message fetches, and an empty value', async () => {
    const connection = await connect({ servers: world.server.url });
    undo.add(() => connection.close());
    await publishDecisions(world.client, numbered(600), '');
    expect(await take(createRegisters(connection, PATIENT).decisions({ durable: 'a' }), 600)).toEqual(numbered(600));
  });

  test.each([
    [{ pattern: 'orders.*' }, ['orders.1', 'orders.2']],
    [{ from: 3 }, ['orders.1.a', 'orders.2']],
    [{ from: 3, durable: 'billing' }, ['orders.1.a', 'orders.2']],
    [{ pattern: 'users.ada', durable: 'billing' }, ['users.ada']],
  ])('of %j are those', async (options, expected) => {
    await decide('orders.1', 'users.ada', 'orders.1.a', 'orders.2');
    expect(await take(registers.decisions(options), expected.length)).toEqual(expected);
  });

  test.each([undefined, 'billing'])('from now on are those to come (durable: %s)', async (durable) => {
    await decide('before');
    await expect.poll(() => isInStream(world.client, 'before')).toBe(true);
    const taken = take(registers.decisions({ from: 'now', durable }), 1);
    const consumers = async () => (await askJetStream(world.client, 'CONSUMER.NAMES.register_decided')).total;
    await expect.poll(consumers).toBe(1);
    await decide('after');
    expect(await taken).toEqual(['after']);
  });

  test('under a durable name go on after the last one that was dealt with, also for another process', async () => {
    await decide('a', 'b', 'c');
    expect(await take(registers.decisions({ durable: 'billing' }), 2)).toEqual(['a', 'b']);
    // The loop was left at b, which may not have been dealt with.
    const other = await connect({ servers: world.server.url });
    undo.add(() => other.close());
    expect((await take(createRegisters(other, PATIENT).decisions({ durable: 'billing' }), 2)).sort()).toEqual([
      'b',
      'c',
    ]);
  });

  test('are shared by loops that use one durable name, and those of a loop that is left go to the others', async () => {
    await decide(...numbered(400));
    const seen = new Set<string>();
    const loops = [1, 2].map(() => registers.decisions({ durable: 'billing' }));
    const work = loops.map(async (decisions, index) => {
      for await (const { name } of decisions) {
        if (index === 0) break;
        if (seen.add(name).size === 400) break;
      }
    });
    await Promise.all(work);
    expect(seen.size).toBe(400);
  });

  /** Counts how often JetStream is asked for decisions. */
  function countPulls(): () => number {
    let pulls = 0;
    world.client.subscribe('$JS.API.CONSUMER.MSG.NEXT.>', {
      callback: () => {
        pulls += 1;
      },
    });
    return () => pulls;
  }

  test('are shared by slow loops, which all have work and ask for it no more often than they must', async () => {
    await decide(...numbered(1_100));
    const pulls = countPulls();
    const counts = Array(7).fill(0);
    const loops = counts.map(() => registers.decisions({ durable: 'billing' }));
    const work = loops.map(async (decisions, index) => {
      for await (const _ of decisions) {
        counts[index] += 1;
        if (counts.every((count) => count >= 5)) for (const { stop } of loops) stop();
        await sleep(20);
      }
    });
    await Promise.all(work);
    expect(pulls()).toBeLessThan(50);
  });

  test('come one by one to loops that share a consumer which has one at a time dealt with', async () => {
    await decide(...numbered(20));
    const config = { durable_name: 'billing', filter_subject: 'register.decided.>', ack_policy: 'explicit' };
    const consumer = { stream_name: 'register_decided', config: { ...config, max_ack_pending: 1 } };
    await askJetStream(world.client, 'CONSUMER.DURABLE.CREATE.register_decided.billing', consumer);
    const pulls = countPulls();
    const seen: string[] = [];
    const loops = [1, 2].map(() => registers.decisions({ durable: 'billing' }));
    const work = loops.map(async (decisions) => {
      for await (const { name } of decisions) if (seen.push(name) === 20) for (const { stop } of loops) stop();
    });
    await Promise.all(work);
    expect(seen).toEqual(numbered(20));
    expect(pulls()).toBeLessThan(20);
  });

  test.each([undefined, 'billing'])(
    'go on after the NATS server was killed, and miss none (durable: %s)',
    async (durable) => {
      await decide(...numbered(10));
      const names = new Set<string>();
      for await (const { name } of registers.decisions({ durable })) {
        names.add(name);
        if (names.size === 5) {
          await world.server.kill();
          const server = await startNatsServer({ port: world.server.port, config });
          undo.add(() => server.stop());
          await expect.poll(() => world.client.flush().then(() => 'up', String)).toBe('up');
          await decide(...numbered(10, 11));
        }
        if (names.size === 20) break;
      }
      expect([...names].sort()).toEqual(numbered(20).sort());
    },
  );

  test.each([undefined, 'billing'])(
    'miss none where the stream lost its end, and others took the numbers (durable: %s)',
    async (durable) => {
      const [, directory = ''] = /"(.*)"/.exec(config) ?? [];
      const messages = join(directory, 'jetstream/$G/streams/register_decided/msgs');
      const isUp = () => world.client.flush().then(() => 'up', String);
      const restart = async (server: NatsServer, whileDown: () => Promise<void>) => {
        await server.stop();
        await whileDown();
        const next = await startNatsServer({ port: server.port, config });
        undo.add(() => next.stop());
        await expect.poll(isUp).toBe('up');
        return next;
      };
      await decide(...numbered(5));
      const server = await restart(world.server, () => cp(messages, `${directory}/old`, { recursive: true }));
      await decide(...numbered(5, 6));
      const names = new Set<string>();
      let isLost = false;
      for await (const { name } of registers.decisions({ durable })) {
        if (names.add(name).size === 13) break;
        if (names.size < 10 || isLost) continue;
        isLost = true;
        await restart(server, async () => {
          await rm(messages, { recursive: true });
          await cp(`${directory}/old`, messages, { recursive: true });
        });
        // New decisions get the numbers of those that are lost, which members publish again later.
        await decide(...numbered(3, 11), ...numbered(5, 6));
      }
      expect([...names].sort()).toEqual(numbered(13).sort());
    },
  );

  test.each([undefined, 'billing'])('go on after their consumer was deleted (durable: %s)', async (durable) => {
    await decide('a', 'b');
    const seen = new Set<string>();
    for await (const { name } of registers.decisions({ durable })) {
      const isNew = !seen.has(name);
      seen.add(name);
      if (isNew && name === 'b') {
        const { consumers } = await askJetStream(world.client, 'CONSUMER.NAMES.register_decided');
        for (const consumer of consumers as string[])
          await askJetStream(world.client, `CONSUMER.DELETE.register_decided.${consumer}`);
        await decide('c');
      }
      if (name === 'c') break;
    }
    expect([...seen]).toEqual(['a', 'b', 'c']);
  });

  test('are fetched again where one got lost on the way', async () => {
    await decide(...numbered(10));
    let lost = 0;
    const lossy = Object.assign(Object.create(world.client) as typeof world.client, {
      async *withoutThird(messages: AsyncIterable<Msg>) {
        let count = 0;
        for await (const message of messages) {
          count += 1;
          if (count === 3 && lost === 0) lost += 1;
          else yield message;
        }
      },
      async requestMany(...args: Parameters<typeof world.client.requestMany>) {
        return this.withoutThird(await world.client.requestMany(...args));
      },
    });
    expect(await take(createRegisters(lossy).decisions(), 10)).toEqual(numbered(10));
    expect(lost).toBe(1);
  });

  test('end in silence where they are stopped or disposed of, and with its reason where a signal is aborted', async () => {
    const stopped = registers.decisions();
    const disposed = registers.decisions();
    const aborter = new AbortController();
    const aborted = registers.decisions({ signal: aborter.signal });
    const ends = [stopped, disposed, aborted].map((decisions) => caught(take(decisions, 1)));
    stopped.stop();
    aborter.abort('enough');
    await registers[Symbol.asyncDispose]();
    expect(await Promise.all(ends)).toEqual([undefined, undefined, 'enough']);
  });

  test('throw once the connection is closed, even while a decision is being dealt with', async () => {
    await decide('a');
    const set = vi.spyOn(globalThis, 'setInterval');
    const cleared = vi.spyOn(globalThis, 'clearInterval');
    undo.add(() => vi.restoreAllMocks());
    const error = await caught(
      (async () => {
        for await (const _ of registers.decisions({ durable: 'billing' })) {
          await world.client.close();
          // One that went on would keep the process, however long the loop takes.
          const timers = set.mock.results.map(({ value }) => value);
          expect(timers).not.toEqual([]);
          expect(cleared.mock.calls.flat()).toEqual(expect.arrayContaining(timers));
        }
      })(),
    );
    expect(error).toMatchObject({ status: 503, message: expect.stringMatching(/closed for good/) });
  });

  test('whose value does not fit the schema throw, and the next loop gets past them', async () => {
    await publishDecisions(world.client, ['orders.1'], '1');
    await publishDecisions(world.client, ['orders.2'], '"two"');
    const isText = (value: unknown) =>
      typeof value === 'string' ? { value: value.toUpperCase() } : { issues: [{ message: 'no text' }] };
    const orders = registers.typed('orders', { '~standard': { validate: isText } });
    const options = { durable: 'billing' };
    expect(await caught(take(orders.decisions(options), 1))).toMatchObject({
      code: 'STELE_VALUE',
      register: 'orders.1',
    });
    for await (const { value } of orders.decisions(options)) {
      expect(value).toBe('TWO');
      break;
    }
  });

  test('that somebody else publishes are passed over', async () => {
    world.client.publish('register.decided.a', 'no decision');
    await decide('b');
    expect(await take(registers.decisions({ durable: 'billing' }), 1)).toEqual(['b']);
  });
});

describe('what cannot be read is refused', () => {
  test('a stream that is missing: the error names the command that creates it', async () => {
    const other = createRegisters(world.client, { prefix: 'other' });
    const expected = { status: 404, message: expect.stringMatching(/no stream other_decided, .*stele stream create/) };
    expect(await caught(take(other.decisions(), 1))).toMatchObject(expected);
    expect(await caught(take(other.decisions({ durable: 'billing' }), 1))).toMatchObject(expected);
  });

  test('a NATS server without JetStream', async () => {
    const plain = await startServiceWorld();
    undo.add(() => plain.close());
    const error = await caught(take(createRegisters(plain.client).decisions(), 1));
    expect(error).toMatchObject({ status: 503, message: expect.stringMatching(/Enable JetStream/) });
  });

  test('a durable name that reads another pattern', async () => {
    await decide('a.1');
    await take(registers.decisions({ durable: 'billing', pattern: 'a.>' }), 1);
    const error = await caught(take(registers.decisions({ durable: 'billing' }), 1));
    expect(error).toMatchObject({ code: 'STELE_BAD_INPUT', message: expect.stringMatching(/billing .*a\.>/) });
  });

  test.each([undefined, 'billing'])('nothing from a number that is yet to come (durable: %s)', async (durable) => {
    await decide('a');
    const pulls = world.client.subscribe('$JS.API.CONSUMER.MSG.NEXT.>', { max: 1 });
    const taken = take(registers.decisions({ from: 3, durable }), 1);
    for await (const _ of pulls);
    await decide('b', 'c');
    expect(await taken).toEqual(['b']);
  });

  test.each([{ from: 0 }, { from: 'end' as 'now' }, { durable: 'a.b' }, { durable: '' }, { pattern: 'a..b' }])(
    'the options %j',
    (options) => {
      expect(() => registers.decisions(options)).toThrow(expect.objectContaining({ code: 'STELE_BAD_INPUT' }));
    },
  );
});
