import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { createRegisters } from '../../src/client/index.ts';
import { run } from '../cli/support.ts';
import { startCluster } from '../support/cluster.ts';
import { jetStreamConfig } from '../support/decisions-stream.ts';
import { temporaryDirectory } from '../support/host.ts';
import { undo } from '../support/undo.ts';

/** More messages than one batch, and values that are not JSON, not in its usual form, empty or large. */
const LATE = new Map<string, Uint8Array>([
  ...Array.from({ length: 600 }, (_, at) => [`late.${at}`, Buffer.from(`{ "n": ${at}.0 }`)] as const),
  ...[0, 3, 65_536].map((bytes) => [`bytes.${bytes}`, randomBytes(bytes)] as const),
]);

test('a restore that forgot the stream is told to keep it, and a second one gets its decisions', async () => {
  const jetStream = await jetStreamConfig();
  undo.add(() => jetStream.remove());
  const cluster = await startCluster({ members: ['n1'], config: jetStream.config });
  undo.add(() => cluster.stop());
  await cluster.ready();
  const directory = await temporaryDirectory();
  const stele = (line: string) => run(line.replaceAll('~', directory).split(' '), { env: { STELE_NATS: cluster.url } });
  const restore = async (files: string, data: string) => {
    await cluster.kill('n1');
    const restored = await stele(`restore ${files} --id n1 --members n1 --data ~/${data}`);
    cluster.start('n1', join(directory, data));
    await cluster.ready();
    return restored;
  };
  expect(await stele('stream backup ~/none')).toMatchObject({ code: 3, stderr: expect.stringContaining('no stream') });
  await stele('stream create');
  expect(await stele('stream backup ~/empty')).toMatchObject({ code: 0, stdout: expect.stringContaining('saved 0') });
  await stele('backup ~/old --member n1');
  const writer = createRegisters(cluster.connection, { timeoutMs: 60_000 });
  await Promise.all(Array.from(LATE, ([name, bytes]) => writer.write(name, bytes, { opId: `first:${name}` })));
  cluster.connection.publish('register.decided.foreign', 'x');
  const { streams } = await cluster.connection.jetstreamManager();
  await expect.poll(async () => (await streams.info('register_decided')).state.messages).toBe(LATE.size + 1);

  await restore('~/old ~/empty', 'first');
  expect(await stele('write late.7 second --op-id second')).toMatchObject({ code: 0 });
  const verified = await stele('stream verify');
  expect(verified).toMatchObject({ code: 1, stdout: expect.stringContaining('not whole: keep the stream') });
  expect(verified.stdout).not.toMatch(/delete/i);

  await stele('backup ~/new --member n1');
  await cluster.kill('n1');
  expect(await stele('stream backup ~/stream')).toMatchObject({
    code: 0,
    stderr: expect.stringMatching(/^[^\n]*"register.decided.foreign" is not a member's decision[^\n]*\n$/),
  });
  expect((await stele('verify ~/stream')).stdout).toContain(`a backup with ${LATE.size} decisions of the stream`);
  expect(await stele('restore ~/stream ~/new --id n1 --members n1 --data ~/refused')).toMatchObject({
    code: 2,
    stderr: expect.stringMatching(/conflict: register late\.7.*would lack 1 decision of the stream.*--accept-loss/s),
  });
  expect(existsSync(join(directory, 'refused'))).toBe(false);
  expect(await restore('~/stream ~/new --accept-loss', 'second')).toMatchObject({
    code: 0,
    stderr: expect.stringMatching(/^stele: conflict: register late\.7 .*"second".*"first:late\.7".*\n$/),
  });
  const reader = createRegisters(cluster.connection, { timeoutMs: 60_000 });
  const changed: string[] = [];
  for await (const read of reader.readMany(LATE.keys())) {
    const isKept = read.outcome === 'decided' && read.winner === `first:${read.name}`;
    if (!isKept || Buffer.compare(read.bytes, LATE.get(read.name) ?? Buffer.of(1)) !== 0) changed.push(read.name);
  }
  expect(changed).toEqual(['late.7']);
});
