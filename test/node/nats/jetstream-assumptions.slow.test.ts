import { beforeAll, describe, expect, test } from 'vitest';
import type { Message } from '../../../src/client/connection.ts';
import { JetStream } from '../../../src/client/decisions/jetstream.ts';
import { decisionsStreamSettings, streamAddressOf } from '../../../src/common/contract/decisions-stream.ts';
import { type StreamInfo, storageOf } from '../../../src/common/contract/stream-storage.ts';
import { subjectsOf } from '../../../src/common/contract/subjects.ts';
import { askJetStream } from '../../support/decisions-stream.ts';
import { filesWith } from '../../support/files-with.ts';
import { type JetStreamServers, startJetStream } from '../../support/jetstream-servers.ts';
import { undoAfterFile } from '../../support/undo.ts';

/* Each test is a row of "What stele assumes of JetStream" in README.md. They need no member. */

const PATIENT = { timeout: 90_000, interval: 100 };
const SECOND_NS = 1e9;
const HOUR_NS = 3_600 * SECOND_NS;

describe.each([1, 3])('JetStream with %i replicas', (replicas) => {
  let jetStream: JetStreamServers;
  let streams = 0;

  beforeAll(async () => {
    jetStream = await startJetStream(replicas, undoAfterFile);
  });

  /** Creates a stream of decisions under a prefix of its own. */
  async function newStream(changed: object = {}) {
    streams += 1;
    const { nats } = jetStream;
    const subjects = subjectsOf(`p${streams}`);
    const settings = { ...decisionsStreamSettings(subjects, replicas), ...changed };
    await jetStream.createStream(settings);
    const { name } = settings;
    const client = new JetStream(nats, streamAddressOf(subjects, undefined));
    const ask = (verb: string, body: object = {}) => askJetStream(nats, `${verb}.${name}`, body);
    const publish = async (register: string, value = '') =>
      (await nats.request(subjects.decidedOf(register), value, PATIENT)).json<{ seq: number; error?: unknown }>();
    return { name, subjects, client, ask, publish };
  }

  /**
   * Gives readers a backlog of live decisions around retired ones, of which they hold the first without acknowledging it.
   * @param comesAgain what makes JetStream send the held decision again.
   * @returns the patterns of the readers that do not get all of them after the removal.
   */
  async function harmedBy(
    settings: object,
    comesAgain: 'nak' | 'ack_wait',
    remove: (stream: Awaited<ReturnType<typeof newStream>>) => Promise<unknown>,
  ) {
    const stream = await newStream(settings);
    const { name, subjects, client, publish } = stream;
    const hasSeveralFilters = !jetStream.nats.info?.version.startsWith('2.9.');
    const readers = [['>'], ['users.>'], ...(hasSeveralFilters ? [['users.17.a', 'users.*.name']] : [])];
    for (const register of ['users.1.name', 'users.17.a', 'users.2.name', 'users.17.b']) await publish(register);
    const waitNs = comesAgain === 'nak' ? HOUR_NS : SECOND_NS;
    const held = [];
    for (const [at, patterns] of readers.entries()) {
      const filters = patterns.map(subjects.decidedOf);
      const filter = filters.length === 1 ? { filter_subject: filters[0] } : { filter_subjects: filters };
      const config = { durable_name: `r${at}`, ack_policy: 'explicit', ack_wait: waitNs, ...filter };
      await askJetStream(jetStream.nats, `CONSUMER.DURABLE.CREATE.${name}.r${at}`, { stream_name: name, config });
      held.push(await pull(client, `r${at}`));
    }
    await remove(stream);
    await publish('users.3.name');
    const givenBack = comesAgain === 'nak' ? held : [];
    for (const { reply = '' } of givenBack) await jetStream.nats.request(reply, '-NAK', PATIENT);
    const readAll = async (consumer: string) => {
      const names = new Set<string>();
      while (!names.has('users.3.name')) names.add(subjects.nameIn((await pull(client, consumer)).subject));
      return [...names].sort().join();
    };
    const isHarmed = async (consumer: string) => {
      // Nothing is acknowledged, so the second round has all that the consumer still owes.
      if (comesAgain === 'ack_wait') await readAll(consumer);
      return (await readAll(consumer)) !== 'users.1.name,users.2.name,users.3.name';
    };
    const verdicts = await Promise.all(readers.map((_, at) => isHarmed(`r${at}`)));
    return readers.filter((_, at) => verdicts[at]).map((patterns) => patterns.join(' '));
  }

  test('a subject takes one message, and another once that is deleted, at a new sequence', async () => {
    const { ask, publish } = await newStream();
    expect(await publish('a', 'first')).toMatchObject({ seq: 1 });
    expect(await publish('a', 'second')).toHaveProperty('error');
    expect(await ask('STREAM.MSG.DELETE', { seq: 1 })).toMatchObject({ success: true });
    const again = await publish('a', 'third');
    expect(again.error).toBeUndefined();
    expect(again.seq).toBeGreaterThan(1);
  });

  test('deleting a message moves no consumer, and leaves the unacknowledged ones', async () => {
    const harmed = await harmedBy({}, 'nak', async ({ ask }) => {
      await ask('STREAM.MSG.DELETE', { seq: 2 });
      await ask('STREAM.MSG.DELETE', { seq: 4, no_erase: true });
    });
    expect(harmed).toEqual([]);
  });

  test('a delete overwrites the message in the blocks of every replica, but not in a Raft log', async () => {
    const { ask, publish } = await newStream();
    const placesOf = (text: string) =>
      filesWith(jetStream.directory, text).map((path) => (path.includes('/_js_/') ? 'raft' : 'block'));
    for (const register of ['first', 'overwritten', 'unlinked', 'last'])
      await publish(register, `value of ${register}`);
    const blocks = (text: string) => placesOf(text).filter((place) => place === 'block').length;
    await expect.poll(() => blocks('value of last'), PATIENT).toBe(replicas);
    await ask('STREAM.MSG.DELETE', { seq: 3, no_erase: true });
    await ask('STREAM.MSG.DELETE', { seq: 2 });
    await expect.poll(() => blocks('value of overwritten'), PATIENT).toBe(0);
    expect(placesOf('value of overwritten').includes('raft')).toBe(replicas > 1);
    expect(blocks('value of unlinked')).toBe(replicas);
  });

  test('a full stream keeps a refused message out of its Raft logs exactly where stele relies on that', async () => {
    const { ask, publish } = await newStream({ max_bytes: 1_000 });
    await publish('fits', 'x'.repeat(800));
    for (const register of ['a', 'b', 'c'])
      expect(await publish(register, 'refused '.repeat(50))).toHaveProperty('error');
    const { refusesFirst } = storageOf((await ask('STREAM.INFO')) as unknown as StreamInfo);
    const isLogged = filesWith(jetStream.directory, 'refused refused').some((path) => path.includes('/_js_/'));
    expect(isLogged).toBe(replicas > 1 && !refusesFirst);
  });

  test('a mirror answers direct gets under its own name, and never for the leader', async () => {
    const { name, subjects, ask, publish } = await newStream();
    await jetStream.createStream({
      name: `${name}_copy`,
      mirror: { name },
      mirror_direct: true,
      allow_direct: true,
    } as { name: string });
    await publish('a');
    const direct = async () => {
      const { headers } = await jetStream.nats.request(
        `$JS.API.DIRECT.GET.${name}.${subjects.decidedOf('a')}`,
        '',
        PATIENT,
      );
      return headers?.get('Nats-Stream');
    };
    await expect.poll(direct, { ...PATIENT, interval: 10 }).toBe(`${name}_copy`);
    await expect.poll(direct, { ...PATIENT, interval: 10 }).toBe(name);
    await ask('STREAM.MSG.DELETE', { seq: 1 });
    for (let times = 0; times < 20; times += 1) expect(await ask('STREAM.MSG.GET', { seq: 1 })).toHaveProperty('error');
  });

  test('after a restart no sequence is used again, even that of a deleted last message, and times rise', async () => {
    const { client, ask, publish } = await newStream();
    for (const register of ['a', 'b', 'c']) await publish(register);
    const last = await client.nextFrom(3);
    for (const seq of [2, 3]) await ask('STREAM.MSG.DELETE', { seq });
    await jetStream.servers.stop();
    for (let index = 0; index < replicas; index += 1) await jetStream.servers.start(index);
    const info = () => jetStream.nats.request(`$JS.API.STREAM.INFO.p${streams}_decided`, '', { timeout: 1_000 });
    await expect
      .poll(async () => (await info()).json(), PATIENT)
      .toMatchObject({ state: { last_seq: 3, messages: 1 } });
    await expect.poll(() => publish('d'), PATIENT).toHaveProperty('stream');
    const next = await client.nextFrom(2);
    expect(next?.sequence).toBe(4);
    expect(next?.storedMs).toBeGreaterThan(last?.storedMs ?? Number.NaN);
  });
});

async function pull(client: JetStream, consumer: string): Promise<Message> {
  const messages: Message[] = [];
  while (messages[0] === undefined) await client.pull(consumer, 1, (message) => messages.push(message) > 0);
  return messages[0];
}
