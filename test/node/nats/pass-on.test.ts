import { headers, type Msg } from 'nats';
import { expect, test, vi } from 'vitest';
import { OUTCOME_HEADER } from '../../../src/common/contract/headers.ts';
import { subjectsOf } from '../../../src/common/contract/subjects.ts';
import { createPassOn } from '../../../src/node/nats/pass-on.ts';
import { connectTo } from '../../support/connect.ts';
import { natsServer } from '../../support/host.ts';

/** Starts an observer's way to the members, and a member that only collects the requests. */
async function start(timeoutMs: number) {
  const server = await natsServer('max_subscriptions: 100');
  const [connection, member] = [await connectTo(server.url), await connectTo(server.url)];
  const asked: Msg[] = [];
  member.subscribe(subjectsOf().passedReadOf('*'), { callback: (_, request) => void asked.push(request) });
  await member.flush();
  const passOn = createPassOn({ connection, member: 'o1', timeoutMs, onFailure: vi.fn() });
  const read = (name: string) => new Promise((done) => passOn(name, done));
  return { connection, asked, read };
}

test('300 reads at once fit into 100 subscriptions, and each gets its own answer', async () => {
  const { asked, read } = await start(10_000);
  const outcomeOf = (name: string) => (Number(name) % 2 === 0 ? 'empty' : 'unavailable');
  const names = Array.from({ length: 300 }, (_, at) => `${at}`);
  const results = Promise.all(names.map(read));
  await expect.poll(() => asked.length).toBe(300);
  for (const request of asked.toReversed()) {
    const answer = headers();
    answer.set(OUTCOME_HEADER, outcomeOf(request.string()));
    request.respond('', { headers: answer });
  }
  expect(await results).toEqual(names.map((name) => ({ outcome: outcomeOf(name) })));
});

test('reads that overlap are answered again once NATS has room for the subscription', async () => {
  const { connection, asked, read } = await start(500);
  const others = Array.from({ length: 100 }, (_, at) => connection.subscribe(`other.${at}`));
  const answer = headers();
  answer.set(OUTCOME_HEADER, 'empty');
  const results: unknown[] = [];
  const step = () => {
    void read('a').then((result) => results.push(result));
    for (const request of asked.splice(0)) request.respond('', { headers: answer });
    return results;
  };
  step();
  await connection.flush();
  for (const other of others) other.unsubscribe();
  await expect.poll(step, { interval: 20, timeout: 8_000 }).toContainEqual({ outcome: 'empty' });
});

test('a read ends with its connection, long before its timeout', async () => {
  const { connection, asked, read } = await start(3_600_000);
  const result = read('a');
  await expect.poll(() => asked.length).toBe(1);
  await connection.close();
  expect(await result).toEqual({ outcome: 'unavailable' });
});
