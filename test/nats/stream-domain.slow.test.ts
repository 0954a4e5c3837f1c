import { expect, test } from 'vitest';
import { createRegisters } from '../../src/index.ts';
import { freePort, natsServer, run } from '../cli/support.ts';
import { jetStreamConfig } from '../support/decisions-stream.ts';
import { Embedding, troublesIn } from '../support/embedding.ts';
import { undo } from '../support/undo.ts';

test('members, commands and readers on a leaf node use the stream at the hub by its domain', async () => {
  const { config, remove } = await jetStreamConfig();
  undo.add(remove);
  const port = await freePort();
  await natsServer(`${config.replace('{', '{ domain: hub, ')}\nleafnodes { listen: "127.0.0.1:${port}" }`);
  const leaf = await Embedding.begin({ config: `leafnodes { remotes: [{ url: "nats://127.0.0.1:${port}" }] }` });
  undo.add(() => leaf.end());
  const stele = (...args: string[]) => run([...args, '--nats', leaf.server.url]);
  const client = await leaf.connect();
  const registers = createRegisters(client, { jetstreamDomain: 'hub', timeoutMs: 30_000 });
  const unaware = await leaf.node(await leaf.connect());
  await expect.poll(() => unaware.node.status().takesWrites).toBe(true);
  await registers.write('before', 1);

  const advice = expect.stringContaining('--jetstream-domain');
  expect(await stele('stream', 'create')).toMatchObject({ code: 3, stderr: advice });
  expect(await stele('stream', 'create', '--jetstream-domain', 'hub')).toMatchObject({ code: 0 });
  expect(await stele('stream', 'verify', '--jetstream-domain', 'hub')).toMatchObject({ code: 3, stderr: advice });
  await expect(createRegisters(client).mirror()).rejects.toThrow(/jetstreamDomain/);
  let written = 0;
  const troubles = () => registers.write(`later.${written++}`, 1).then(() => troublesIn(unaware.events));
  await expect.poll(troubles, { interval: 500 }).toEqual([expect.stringContaining('with --jetstream-domain hub')]);
  await unaware.node.drain();

  const { events } = await leaf.node(await leaf.connect(), { jetstreamDomain: 'hub' });
  const names = new Set<string>();
  for await (const { name } of registers.decisions({ durable: 'billing' })) {
    if (names.add(name).size === written + 1) break;
  }
  expect(names).toContain('before');
  expect(await stele('stream', 'verify', '--jetstream-domain', 'hub')).toMatchObject({ code: 0 });
  const watched = await stele('watch', '--from', 'start', '--count', '1', '--jetstream-domain', 'hub');
  expect(watched).toMatchObject({ code: 0, stdout: expect.stringMatching(/^later\.\d+ /) });
  expect(troublesIn(events)).toEqual([]);
});
