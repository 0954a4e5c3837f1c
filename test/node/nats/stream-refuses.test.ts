import { expect, onTestFinished, test } from 'vitest';
import { askCluster } from '../../../src/cli/admin/cluster/present.ts';
import { compareJournals } from '../../../src/cli/admin/stream/compare.ts';
import { subjectsOf } from '../../../src/common/contract/subjects.ts';
import { createDecisionsStream, jetStreamConfig } from '../../support/decisions-stream.ts';
import { Embedding, troublesIn } from '../../support/embedding.ts';
import { settleWrite } from '../../support/raw.ts';

const STREAM = 'register_decided';

test('a stream that takes nothing is told of with the reason, counted, and waited for by a repair', async () => {
  const { config, remove } = await jetStreamConfig();
  onTestFinished(remove);
  const embedding = await Embedding.begin({ config });
  onTestFinished(() => embedding.end());
  const client = await embedding.connect();
  await createDecisionsStream(client);
  const { streams } = await client.jetstreamManager();
  const { node, events } = await embedding.node(await embedding.connect());
  const write = (name: string) => settleWrite(client, name, 'v', name);
  const stored = async () => (await streams.info(STREAM)).state.messages;
  const refused = async () => Number(/stele_stream_refused_total\{.*\} (\d+)/.exec(await node.metrics())?.[1]);

  for (const name of ['a', 'b']) await write(name);
  await expect.poll(stored).toBe(2);
  expect([await refused(), troublesIn(events)]).toEqual([0, []]);

  await streams.update(STREAM, { max_msgs: 2 });
  for (const name of ['c', 'd', 'e']) await write(name);
  await expect.poll(refused).toBeGreaterThan(0);
  expect(troublesIn(events)).toEqual([expect.stringMatching(/rejects decisions \(maximum messages exceeded\)/)]);

  const said: string[] = [];
  const tell = (what: string) => said.push(what);
  const answers = await askCluster(client, subjectsOf());
  const repaired = compareJournals(answers, { connection: client, subjects: subjectsOf(), repairs: true, tell });
  await expect.poll(() => said.join('')).toMatch(/waiting for JetStream.*maximum messages exceeded/);
  await streams.update(STREAM, { max_msgs: -1 });
  expect(await repaired).toMatchObject({ journals: [{ member: 'n1' }] });
  expect(await stored()).toBe(5);
  expect(troublesIn(events)).toHaveLength(1);
});
