import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { connect } from 'nats';
import { expect, onTestFinished, test, vi } from 'vitest';
import { BadInputError, createRegisters } from '../../src/index.ts';
import { NatsUnfitError } from '../../src/node/index.ts';
import { startTestCluster } from '../../src/testing/index.ts';
import { startText } from '../docs/page.ts';
import { listens, temporaryDirectory } from '../support/host.ts';

/** Gives the test a temporary directory of its own. */
async function ownTemporaryDirectory(): Promise<string> {
  const directory = await temporaryDirectory();
  vi.stubEnv('TMPDIR', directory);
  onTestFinished(() => void vi.unstubAllEnvs());
  return directory;
}

test('two clusters run side by side, serve other clients, and leave nothing behind', async () => {
  const directory = await ownTemporaryDirectory();
  let urls: string[];
  {
    await using one = await startTestCluster({ members: 1, timeoutMs: 60_000 });
    await using other = await startTestCluster({ members: 2, timeoutMs: 60_000 });
    urls = [one.url, other.url];
    const nats = await connect({ servers: one.url });
    await createRegisters(nats, { timeoutMs: 60_000 }).write('a', 1);
    await nats.close();
    expect([await one.registers.read('a'), await other.registers.read('a')]).toEqual([1, undefined]);
    await one.registers.loseMajority();
    await one.registers.restoreMajority();
    expect(await one.registers.read('a')).toBe(1);
    expect(await readdir(directory)).toHaveLength(2);
  }
  expect(await readdir(directory)).toEqual([]);
  for (const url of urls) expect(await listens(Number(new URL(url).port))).toBe(false);
});

test('a start that fails says why, and leaves nothing behind', async () => {
  const directory = await ownTemporaryDirectory();
  await expect(startTestCluster({ natsServer: `${directory}/missing` })).rejects.toThrow(
    /could not be run.*Install it/,
  );
  await expect(startTestCluster({ natsServer: process.execPath })).rejects.toThrow(/ended as it started.*--addr/);
  await expect(startTestCluster({ natsServer: process.execPath })).rejects.toThrow(NatsUnfitError);
  await expect(startTestCluster({ members: 10 })).rejects.toThrow(BadInputError);
  await expect(startTestCluster({ members: 1, timeoutMs: -1 })).rejects.toThrow(BadInputError);
  expect(await readdir(directory)).toEqual([]);
});

test.each(['SIGTERM', 'SIGKILL'] as const)('a test that ends by %s leaves no server and no files', async (signal) => {
  const directory = await ownTemporaryDirectory();
  const running = await startText(`
    import { startTestCluster } from 'stele/testing';
    console.log((await startTestCluster({ members: 1 })).url);
    process.kill(process.pid, '${signal}');
  `);
  const { stdout, stderr } = await running.ended;
  expect(stderr).toBe('');
  const { port } = new URL(stdout);
  await expect.poll(async () => (await readdir(directory)).filter((name) => name.startsWith('stele-'))).toEqual([]);
  expect(await listens(Number(port))).toBe(false);
});

test('a cluster whose own process is killed leaves no server and no files, and says so', async () => {
  const directory = await ownTemporaryDirectory();
  const natsServer = join(await temporaryDirectory(), 'server');
  await writeFile(natsServer, `#!/bin/sh\necho $PPID >"$0.parent"\nexec nats-server "$@"\n`, { mode: 0o755 });
  await using cluster = await startTestCluster({ members: 1, natsServer });
  process.kill(Number(await readFile(`${natsServer}.parent`, 'utf8')), 'SIGKILL');
  await expect(cluster.registers.loseMajority()).rejects.toThrow(/process of the test cluster has ended/);
  expect((await readdir(directory)).filter((name) => name.startsWith('stele-test-'))).toEqual([]);
  await expect.poll(() => listens(Number(new URL(cluster.url).port))).toBe(false);
});
