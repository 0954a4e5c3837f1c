import { expect, test } from 'vitest';
import { createRegisters } from '../../../src/index.ts';
import { run } from '../../cli/support.ts';
import { jetStreamConfig } from '../../support/decisions-stream.ts';
import { Embedding, troublesIn } from '../../support/embedding.ts';
import { freePort, natsServer } from '../../support/host.ts';
import { reportsOverwrites } from '../../support/server-age.ts';
import { undo } from '../../support/undo.ts';
import { openWire } from '../../support/wire.ts';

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

test('a stream that is out of reach is not taken for erased, even after a restart in another domain', async () => {
  const [ofHub, ofLeaf, port] = [await jetStreamConfig(), await jetStreamConfig(), await freePort()];
  for (const { remove } of [ofHub, ofLeaf]) undo.add(remove);
  const wire = await openWire(port);
  await natsServer(
    `${ofHub.config.replace('{', '{ domain: hub, ')}\nleafnodes { listen: "127.0.0.1:${port}", advertise: "127.0.0.1:${wire.port}" }`,
  );
  const config = `${ofLeaf.config.replace('{', '{ domain: leaf, ')}\nleafnodes { remotes: [{ url: "${wire.url}" }] }`;
  const leaf = await Embedding.begin({ config });
  undo.add(() => leaf.end());
  const stele = (...args: string[]) => run([...args, '--nats', leaf.server.url]);
  const verdict = async () => (await stele('retired', 'users.17')).stdout.trim().split('\n').at(-1);
  const registers = createRegisters(await leaf.connect(), { timeoutMs: 30_000 });
  const first = await leaf.node(await leaf.connect(), { jetstreamDomain: 'hub' });
  await registers.write('users.1', 1);
  expect(await stele('stream', 'create', '--jetstream-domain', 'hub')).toMatchObject({ code: 0 });
  await registers.write('users.17', 1);
  // The cut must not lose the decision on its way to the stream.
  expect(await stele('watch', 'users.17', '--from', 'start', '--jetstream-domain', 'hub')).toMatchObject({ code: 0 });
  wire.cut();
  await registers.retire('users.17');
  await expect.poll(verdict).toBe('erased: not known, the stream is unknown');
  await first.node.drain();

  const second = await leaf.node(await leaf.connect());
  await registers.read('users.1');
  await expect.poll(verdict).toBe('erased: not known, the stream is unknown');
  await second.node.drain();

  wire.heal();
  await leaf.node(await leaf.connect(), { jetstreamDomain: 'hub' });
  const report = async () => (await stele('retired', 'users.17')).stdout;
  await expect.poll(report).toMatch(reportsOverwrites() ? /^erased: yes/m : /Readers no longer get the values/);
});
