import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { connect } from 'nats';
import { expect, test } from 'vitest';
import { permissionsOf } from '../../../src/nats/denials.ts';
import { createNode, initStore } from '../../../src/node/index.ts';
import { LASTING } from '../../support/embedding.ts';
import { startNatsServer } from '../../support/nats-server.ts';
import { undo } from '../../support/undo.ts';

const RECORDED = join(import.meta.dirname, '../recorded/schema-2/members.tar.gz');

async function directory(): Promise<string> {
  const made = await mkdtemp(join(tmpdir(), 'stele-before-migration-'));
  undo.add(() => rm(made, { recursive: true, force: true }));
  return made;
}

/** Unpacks the store of n1, as the first release left it. */
async function earlierStore(): Promise<string> {
  const made = await directory();
  await promisify(execFile)('tar', ['-C', made, '-xzf', RECORDED, 'n1']);
  return join(made, 'n1');
}

async function hashesOf(dataDir: string): Promise<Record<string, string>> {
  const hashes: Record<string, string> = {};
  for (const file of await readdir(dataDir)) {
    hashes[file] = createHash('sha256')
      .update(await readFile(join(dataDir, file)))
      .digest('hex');
  }
  return hashes;
}

test('a store stays as it was if a cluster of this release has the prefix', async () => {
  const server = await startNatsServer();
  undo.add(() => server.stop());
  const nats = await connect({ servers: server.url, ...LASTING });
  undo.add(() => nats.close());
  const taken = join(await directory(), 'm1');
  await initStore({ dataDir: taken, member: 'm1', members: ['m1'], cluster: 'other' });
  const running = await createNode({ nats, dataDir: taken });
  undo.add(() => running.drain());
  await expect.poll(() => running.status().state).toBe('serving');

  const dataDir = await earlierStore();
  const before = await hashesOf(dataDir);
  await expect(createNode({ nats, dataDir })).rejects.toMatchObject({
    code: 'STELE_PREFIX_TAKEN',
    message: expect.stringContaining('member m1 of cluster other'),
  });
  expect(await hashesOf(dataDir)).toEqual(before);
});

test('a store stays as it was if an earlier release is heard, and NATS does not permit to ask who it is', async () => {
  const permissions = JSON.stringify({ ...permissionsOf('n1'), publish: { deny: '$SRV.>' } });
  const users = `{ user: n1, password: n1, permissions: ${permissions} }, { user: n2, password: n2 }`;
  const server = await startNatsServer({ config: `authorization { users = [${users}] }` });
  undo.add(() => server.stop());
  const nats = await connect({ servers: server.url, ...LASTING, user: 'n1', pass: 'n1' });
  undo.add(() => nats.close());
  const other = await connect({ servers: server.url, user: 'n2', pass: 'n2' });
  undo.add(() => other.close());
  const greeting = setInterval(() => other.publish('_register.n1.hello', 'as members of that release do'), 200);
  undo.add(async () => clearInterval(greeting));

  const dataDir = await earlierStore();
  const before = await hashesOf(dataDir);
  await expect(createNode({ nats, dataDir })).rejects.toMatchObject({
    code: 'STELE_STORE_VERSION',
    message: expect.stringContaining('Other members still run an earlier release'),
    isRetryable: true,
  });
  expect(await hashesOf(dataDir)).toEqual(before);

  clearInterval(greeting);
  const node = await createNode({ nats, dataDir });
  undo.add(() => node.drain());
  expect(node.status().member).toBe('n1');
});
