import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { createRegisters } from '../../../src/index.ts';
import { run } from '../../cli/support.ts';
import { createDecisionsStream, jetStreamConfig } from '../../support/decisions-stream.ts';
import { Embedding, troublesIn } from '../../support/embedding.ts';
import { startNatsServer } from '../../support/nats-server.ts';
import { undo } from '../../support/undo.ts';

/** Enough values of 60 KB for three blocks of JetStream, which have 4 MB each. */
const NAMES = Array.from({ length: 150 }, (_, index) => `orders.${index}`);

test('a block that is lost in the middle of the stream is reported and refilled, and verify passes', async () => {
  const { config, remove } = await jetStreamConfig();
  undo.add(remove);
  const embedding = await Embedding.begin({ config });
  undo.add(() => embedding.end());
  const client = await embedding.connect();
  await createDecisionsStream(client);
  const { node, events } = await embedding.node(await embedding.connect());
  await expect.poll(() => node.status().takesWrites).toBe(true);
  const registers = createRegisters(client, { timeoutMs: 30_000 });
  for (const name of NAMES) await registers.write(name, new Uint8Array(60_000));
  const { streams } = await client.jetstreamManager();
  const state = async () => (await streams.info('register_decided')).state;
  await expect.poll(state).toMatchObject({ messages: NAMES.length });

  await embedding.server.stop();
  const [, directory = ''] = /"(.*)"/.exec(config) ?? [];
  await rm(join(directory, 'jetstream/$G/streams/register_decided/msgs/2.blk'));
  const server = await startNatsServer({ port: embedding.server.port, config });
  undo.add(() => server.stop());

  await expect.poll(() => troublesIn(events).join('\n')).toMatch(/stream register_decided has lost messages/);
  await expect.poll(state).toMatchObject({ messages: NAMES.length });
  const read = new Set<string>();
  for await (const { name } of registers.decisions()) if (read.add(name).size === NAMES.length) break;
  const { code, stdout } = await run(['stream', 'verify', '--json', '--nats', server.url]);
  const holes = (await state()).last_seq - NAMES.length;
  expect(holes).toBeGreaterThan(0);
  expect([code, JSON.parse(stdout)]).toMatchObject([0, { isWhole: true, messages: NAMES.length, holes }]);
});
