import { expect, onTestFinished, test } from 'vitest';
import { createRegisters } from '../../../src/index.ts';
import { createDecisionsStream, jetStreamConfig } from '../../support/decisions-stream.ts';
import { Embedding } from '../../support/embedding.ts';
import { PATIENT } from '../../support/patient.ts';
import { runTraced, SPAN } from '../../support/traced.ts';

await runTraced('node/embedded/create-node.test.ts');

test('the stream of decisions has what a member publishes, with what an agent appends', async () => {
  const { config, remove } = await jetStreamConfig();
  onTestFinished(remove);
  const embedding = await Embedding.begin({ config });
  onTestFinished(() => embedding.end());
  const client = await embedding.connect();
  await createDecisionsStream(client);
  await embedding.node(await embedding.connect());
  const registers = createRegisters(client, PATIENT);
  const names = ['orders.1', 'orders.2', 'orders.3'];
  await Promise.all(names.map((name) => registers.write(name, name)));
  const seen: unknown[] = [];
  for await (const { name, value } of registers.decisions({ from: 'start' })) {
    seen.push([name, value]);
    if (seen.length === names.length) break;
  }
  expect(seen.toSorted()).toEqual(names.map((name) => [name, name]));
  const stream = (await client.jetstreamManager()).streams;
  expect((await stream.getMessage('register_decided', { seq: 1 })).header.values('traceparent')).toContain(SPAN);
});
