import { connect } from 'nats';
import { expect, test } from 'vitest';
import { streamAddressOf } from '../../../src/common/contract/decisions-stream.ts';
import { subjectsOf } from '../../../src/common/contract/subjects.ts';
import { OutOfReachError, StreamApi } from '../../../src/node/nats/stream-api.ts';
import { StreamMessages } from '../../../src/node/nats/stream-messages.ts';
import { askJetStream, createDecisionsStream, jetStreamConfig } from '../../support/decisions-stream.ts';
import { startNatsServer } from '../../support/nats-server.ts';
import { undo } from '../../support/undo.ts';

const subjects = subjectsOf();

/** Starts the lookups of a member that does not ask the stream's leader yet. */
async function startLookups({ subscriptionsMax = 0, domain }: { subscriptionsMax?: number; domain?: string } = {}) {
  const { config, remove } = await jetStreamConfig();
  undo.add(remove);
  const server = await startNatsServer({ config: `${config}\nmax_subscriptions: ${subscriptionsMax}` });
  undo.add(() => server.stop());
  const connection = await connect({ servers: server.url });
  undo.add(() => connection.close());
  await createDecisionsStream(connection);
  const address = streamAddressOf(subjects, domain);
  const api = new StreamApi({ connection, subjects, address, member: 'n1', onFailure: () => undefined });
  const messages = new StreamMessages(api);
  const ask = api.askInBatch.bind(api);
  /** @param afterFirst runs between the first try and the second. */
  const find = async (name: string, afterFirst?: () => Promise<unknown>) => {
    let tries = 0;
    api.askInBatch = async (...request) => {
      const answer = await ask(...request);
      tries += 1;
      if (tries === 1) await afterFirst?.();
      return answer;
    };
    const found = await messages.find({ last_by_subj: subjects.decidedOf(name) });
    return { isFound: found !== undefined, tries };
  };
  const store = (name: string) => connection.jetstream({ timeout: 60_000 }).publish(subjects.decidedOf(name));
  return { connection, messages, find, store };
}

test('a decision that is stored between two tries is not taken for a mirror', async () => {
  const { find, store } = await startLookups();
  expect(await find('orders.1', () => store('orders.1'))).toEqual({ isFound: true, tries: 2 });
  expect(await find('orders.2')).toEqual({ isFound: false, tries: 16 });
});

test.each([false, true])('256 lookups at once fit into 100 subscriptions (asks the leader: %s)', async (asksLeader) => {
  const { messages, find, store } = await startLookups({ subscriptionsMax: 100 });
  if (asksLeader) {
    messages.probe();
    await expect.poll(async () => (await find('absent')).tries).toBeLessThanOrEqual(2);
  }
  await store('orders.7');
  const lookUp = (_: unknown, at: number) => messages.find({ last_by_subj: subjects.decidedOf(`orders.${at}`) });
  const found = await Promise.all(Array.from({ length: 256 }, lookUp));
  expect(found.flatMap((one) => one?.subject ?? [])).toEqual([subjects.decidedOf('orders.7')]);
});

test('a lookup fails at once if nothing answers for the stream', async () => {
  const { find } = await startLookups({ domain: 'elsewhere' });
  await expect(find('orders.1')).rejects.toThrow(OutOfReachError);
});

test('once a mirror has answered under its name, "no message" needs more tries', async () => {
  const { connection, find, store } = await startLookups();
  const mirror = { name: 'copy', mirror: { name: 'register_decided' }, allow_direct: true, mirror_direct: true };
  await askJetStream(connection, 'STREAM.CREATE.copy', mirror);
  await store('orders.1');
  const triesAfterLookup = async () => {
    await find('orders.1');
    return (await find('orders.2')).tries;
  };
  await expect.poll(triesAfterLookup).toBe(256);
});
