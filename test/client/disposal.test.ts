import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { createRegisters, type Watch } from '../../src/index.ts';
import { createDecisionPublisher } from '../../src/node/nats/decision-publisher.ts';
import { type ServiceWorld, startServiceWorld } from '../support/service-world.ts';

let world: ServiceWorld;
beforeEach(async () => {
  world = await startServiceWorld();
});
afterEach(() => world.close());

const publish = createPublish();
function createPublish() {
  return (name: string) => {
    world.member.hold(name, '1');
    const decision = world.member.decisions.get(name);
    if (decision !== undefined)
      createDecisionPublisher({ connection: world.client })({ type: 'decided', name, decision });
  };
}

async function typesOf(watch: Watch): Promise<string[]> {
  const seen: string[] = [];
  for await (const { type } of watch) seen.push(type);
  return seen;
}

test('leaving the block of registers ends what watches, and not the connection', async () => {
  let watch: Watch;
  {
    await using registers = createRegisters(world.client);
    watch = registers.watch();
  }
  publish('a');
  await world.client.flush();
  expect(world.client.stats().inMsgs).toBe(0);
  expect(await typesOf(watch)).toEqual([]);
});

test('leaving the block of registers ends what waits, with an error that says so', async () => {
  let waiting: Promise<unknown>;
  {
    await using registers = createRegisters(world.client);
    waiting = registers.waitFor('never').catch((error: unknown) => error);
    await expect.poll(() => world.member.reads.length).toBeGreaterThan(0);
  }
  expect(await waiting).toMatchObject({ code: 'STELE_REFUSED', message: expect.stringMatching(/were disposed/) });
});

test('leaving the block of a watch ends its subscription, and so does its time', async () => {
  const registers = createRegisters(world.client);
  let left: Watch;
  {
    await using watch = registers.watch();
    left = watch;
  }
  expect(await typesOf(left)).toEqual([]);
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const short = registers.watch('>', { timeoutMs: 50 });
  publish('a');
  await world.client.flush();
  vi.advanceTimersByTime(50);
  expect(await typesOf(short)).toEqual(['decided']);
});

test('a loop that is slower than decisions come holds so many, and a gap in place of the others', async () => {
  const watch = createRegisters(world.client).watch('>', { queueMax: 3 });
  for (let number = 0; number < 10; number += 1) publish(`a.${number}`);
  await world.client.flush();
  const seen: string[] = [];
  for await (const item of watch) {
    seen.push(item.type === 'gap' ? 'gap' : item.name);
    if (item.type === 'gap') {
      expect(item.toMs).toBeGreaterThanOrEqual(item.fromMs);
      publish('after');
    } else if (item.name === 'after') break;
  }
  expect(seen).toEqual(['a.0', 'a.1', 'a.2', 'gap', 'after']);
});
