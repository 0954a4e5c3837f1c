import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { createRegisters, type Decisions, type KeptDecision, type Registers } from '../../src/index.ts';
import { askJetStream, createDecisionsStream, jetStreamConfig, publishDecisions } from '../support/decisions-stream.ts';
import { PATIENT } from '../support/patient.ts';
import { type ServiceWorld, startServiceWorld } from '../support/service-world.ts';

let jetStream: Awaited<ReturnType<typeof jetStreamConfig>>;
let world: ServiceWorld;
let registers: Registers;
beforeAll(async () => {
  jetStream = await jetStreamConfig();
  world = await startServiceWorld({ config: jetStream.config });
  registers = createRegisters(world.client, PATIENT);
  await createDecisionsStream(world.client);
});
afterAll(async () => {
  await world?.close();
  await jetStream?.remove();
});

/** Stores decisions below a scope in the stream, and returns the options of a durable reader for them. */
async function decided(scope: string, count: number) {
  await publishDecisions(
    world.client,
    Array.from({ length: count }, (_, index) => `${scope}.${index}`),
  );
  const filter = { subjects_filter: `register.decided.${scope}.>` };
  const stored = async () => {
    const { state } = await askJetStream(world.client, 'STREAM.INFO.register_decided', filter);
    return Object.keys(Object(state).subjects ?? {}).length;
  };
  await expect.poll(stored).toBe(count);
  return { pattern: `${scope}.>`, durable: scope };
}

/** Returns the number of decisions that a durable has yet to see acknowledged. */
async function unacknowledged(durable: string): Promise<number> {
  const info = await askJetStream(world.client, `CONSUMER.INFO.register_decided.${durable}`);
  return Number(info.num_pending) + Number(info.num_ack_pending);
}

async function firstOf(decisions: Decisions): Promise<string | undefined> {
  for await (const { name } of decisions) return name;
  return undefined;
}

test('decisions that feed writeMany are acknowledged by hand, and the others come again', async () => {
  const options = { ...(await decided('orders', 100)), ack: 'manual' } as const;
  async function bill(through: Registers): Promise<void> {
    await using decisions = registers.decisions(options);
    const acks = new Map<string, () => void>();
    async function* bills() {
      for await (const { name, value, ack } of decisions) {
        acks.set(`bills.${name}`, ack);
        yield { name: `bills.${name}`, value };
      }
    }
    const done = new Set<string>();
    for await (const written of through.writeMany(bills())) {
      if (written.outcome === 'failed') throw written.error;
      acks.get(written.name)?.();
      if (done.add(written.name).size === 100) break;
    }
  }
  await expect(bill(createRegisters(world.client, { prefix: 'down', timeoutMs: 500 }))).rejects.toThrow(
    /register bills/i,
  );
  expect(await unacknowledged('orders')).toBe(100);
  await bill(registers);
  await expect.poll(() => unacknowledged('orders')).toBe(0);
  expect(new Set(world.member.writes.map(({ name }) => name)).size).toBe(100);
});

test('a decision comes again if the schema threw instead of rejecting it', async () => {
  const options = await decided('checked', 1);
  const failing = { '~standard': { validate: () => Promise.reject(new Error('database down')) } };
  await expect(firstOf(registers.typed('checked', failing).decisions(options))).rejects.toThrow('database down');
  expect(await unacknowledged('checked')).toBe(1);
  expect(await firstOf(registers.decisions(options))).toBe('checked.0');
});

test('a decision during which the loop is aborted comes again, and one before a stop does not', async () => {
  const options = await decided('ended', 1);
  const controller = new AbortController();
  const aborted = async () => {
    for await (const _ of registers.decisions({ ...options, signal: controller.signal })) controller.abort('enough');
  };
  await expect(aborted()).rejects.toBe('enough');
  const decisions = registers.decisions(options);
  const seen: string[] = [];
  for await (const { name } of decisions) {
    seen.push(name);
    decisions.stop();
  }
  expect(seen).toEqual(['ended.0']);
  await expect.poll(() => unacknowledged('ended')).toBe(0);
});

describe.each([undefined, 'durable'])('now is the time of the call (%s)', (kind) => {
  test.each([0, 3])('after %i earlier decisions', async (count) => {
    const scope = `now-${kind}-${count}`;
    const { pattern, durable } = await decided(scope, count);
    const decisions = registers.decisions({ pattern, from: 'now', durable: kind && durable });
    await registers.write(`${scope}.new`, 1);
    // The member of this test publishes nothing by itself.
    await publishDecisions(world.client, [`${scope}.new`, `${scope}.later`]);
    expect(await firstOf(decisions)).toBe(`${scope}.new`);
  });
});

test('acknowledgements right after drain() make room for no message to its cancelled pull', async () => {
  const options = { ...(await decided('drained', 4)), ack: 'manual', unacknowledgedMax: 2 } as const;
  const decisions = registers.decisions(options);
  const got: KeptDecision[] = [];
  void (async () => {
    for await (const decision of decisions) got.push(decision);
  })();
  const info = () => askJetStream(world.client, 'CONSUMER.INFO.register_decided.drained');
  await expect.poll(async () => [got.length, (await info()).num_waiting]).toEqual([2, 1]);
  const sent = vi.spyOn(Object(world.client).protocol, 'sendCommand');
  onTestFinished(() => sent.mockRestore());

  const drained = decisions.drain();
  for (const { ack } of got) ack();

  // They leave at once, because the caller may close the connection next.
  const verbs = sent.mock.calls.flatMap(([command]) => /^(UNSUB|PUB \$JS\.ACK)/.exec(String(command))?.[0] ?? []);
  expect(verbs).toEqual(['UNSUB', 'PUB $JS.ACK', 'PUB $JS.ACK']);
  await drained;
  await expect.poll(info).toMatchObject({ num_ack_pending: 0, num_pending: 2 });
});
