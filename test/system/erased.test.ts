import { dirname, join } from 'node:path';
import { connect, type NatsConnection } from 'nats';
import { expect, test } from 'vitest';
import { decisionsStreamSettings } from '../../src/common/contract/decisions-stream.ts';
import { isOlderServer } from '../../src/common/contract/server-version.ts';
import { subjectsOf } from '../../src/common/contract/subjects.ts';
import { createRegisters } from '../../src/index.ts';
import { createNode, initStore } from '../../src/node/index.ts';
import { run } from '../cli/support.ts';
import { startCluster } from '../support/cluster.ts';
import { askJetStream, createDecisionsStream, jetStreamConfig } from '../support/decisions-stream.ts';
import { LASTING } from '../support/embedding.ts';
import { filesWith } from '../support/files-with.ts';
import { temporaryDirectory } from '../support/host.ts';
import { startJetStream } from '../support/jetstream-servers.ts';
import { longTest } from '../support/long.ts';
import { reportsOverwrites } from '../support/server-age.ts';
import { undo } from '../support/undo.ts';

const PATIENT = { timeout: 120_000, interval: 300 };
const ADDRESS = 'ada@example.com';

/** Writes the address among other values, so that it shares its blocks with some that stay. */
async function writeUsers(nats: NatsConnection) {
  const registers = createRegisters(nats, { timeoutMs: 60_000 });
  for (let user = 15; user < 20; user += 1)
    await registers.write(`users.${user}.email`, user === 17 ? ADDRESS : 'bob@example.com');
  return registers;
}

const retiredAt = (url: string) => async () => (await run(['retired', 'users.17', '--nats', url])).stdout;

test('once a name counts as erased, no file of the stores, of JetStream or of the logs has its value', async () => {
  const { config, directory, remove } = await jetStreamConfig();
  undo.add(remove);
  const cluster = await startCluster({ config: `${config}\nlog_file: ${JSON.stringify(join(directory, 'nats.log'))}` });
  undo.add(() => cluster.stop());
  await cluster.ready();
  await createDecisionsStream(cluster.connection);
  const registers = await writeUsers(cluster.connection);
  const stores = dirname(cluster.dataDir('n1'));
  const placesOf = (text: string) => [
    ...filesWith(stores, text),
    ...filesWith(directory, text),
    ...cluster.members.filter((member) => cluster.process(member).log().includes(text)),
  ];
  const everywhere = ['n1/', 'n2/', 'n3/', '.blk'].map((part) => expect.stringContaining(part));
  await expect.poll(() => placesOf(ADDRESS), PATIENT).toEqual(expect.arrayContaining(everywhere));

  await registers.retire('users.17');
  if (!reportsOverwrites()) {
    await expect.poll(retiredAt(cluster.url), PATIENT).toMatch(/before 2.15.1 .*stream create.*erased: not known/s);
    await askJetStream(cluster.connection, 'STREAM.DELETE.register_decided');
    await createDecisionsStream(cluster.connection);
  }
  await expect.poll(retiredAt(cluster.url), PATIENT).toContain('erased: yes');
  expect(placesOf(ADDRESS)).toEqual([]);
  await expect.poll(() => placesOf('bob@example.com'), PATIENT).toEqual(expect.arrayContaining(everywhere));
  await cluster.restartNats();
  await cluster.ready();
  await expect.poll(retiredAt(cluster.url), PATIENT).toContain('erased: yes');
  expect(placesOf(ADDRESS)).toEqual([]);
  expect(placesOf('bob@example.com')).toEqual(expect.arrayContaining(everywhere));
});

/** Starts one member beside a stream with three replicas. */
async function startReplicated(changed: object = {}) {
  const { servers, directory, nats, createStream } = await startJetStream(3, undo);
  const settings = { ...decisionsStreamSettings(subjectsOf(), 3), ...changed };
  await createStream(settings);
  const dataDir = join(await temporaryDirectory(), 'n1');
  await initStore({ dataDir, member: 'n1', members: ['n1'] });
  const ofMember = await connect({ servers: servers.urls, ...LASTING });
  undo.add(() => ofMember.close());
  const node = await createNode({ nats: ofMember, dataDir });
  undo.add(() => node.drain());
  return { servers, directory, nats, createStream, settings, node };
}

test('with three replicas the Raft logs are named, until the stream is created again', async () => {
  const { servers, directory, nats, createStream, settings } = await startReplicated();
  const registers = await writeUsers(nats);
  const blocks = () => filesWith(directory, ADDRESS).filter((path) => !path.includes('/_js_/'));
  await expect.poll(blocks, PATIENT).toHaveLength(3);

  await registers.retire('users.17');
  const retired = retiredAt(servers.urls.join());
  await expect.poll(retired, PATIENT).toMatch(/stream of decisions: removed.*\n {2}raft logs: .*\n\nerased: no/);
  await expect.poll(blocks, PATIENT).toEqual([]);

  await nats.request(`$JS.API.STREAM.DELETE.${settings.name}`, '', { timeout: PATIENT.timeout });
  await createStream(settings);
  await expect.poll(retired, PATIENT).toContain('erased: yes');
  await expect.poll(() => filesWith(directory, ADDRESS), PATIENT).toEqual([]);
});

longTest('a value that a full stream has refused counts as erased only where no Raft log gets it', async () => {
  const { servers, directory, nats, node } = await startReplicated({ max_msgs: 1 });
  const registers = createRegisters(nats, { timeoutMs: 60_000 });
  await registers.write('users.16.email', 'bob@example.com');
  await expect.poll(() => filesWith(directory, 'bob@example.com'), PATIENT).not.toEqual([]);
  await registers.write('users.17.email', ADDRESS);
  await expect.poll(() => node.metrics(), PATIENT).toMatch(/^stele_stream_refused_total\S* [1-9]/m);

  await registers.retire('users.17');
  const retired = retiredAt(servers.urls.join());
  await expect.poll(retired, PATIENT).toMatch(/erased: yes|raft logs: /);
  const isOld = isOlderServer(`${nats.info?.version}`, '2.15.1');
  expect(await retired()).toMatch(isOld ? /raft logs: .*\n\nerased: no/ : /erased: yes/);
  if (!isOld) expect(filesWith(directory, ADDRESS)).toEqual([]);
});
