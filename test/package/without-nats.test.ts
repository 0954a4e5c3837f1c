import { mkdir, readFile, rm, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import ts from 'typescript';
import { expect, onTestFinished, test } from 'vitest';
import { startScript } from '../cli/support.ts';
import { ROOT } from '../docs/page.ts';
import { natsServer } from '../support/host.ts';
import { createProject } from './project.ts';

const SERVICE = `
import { connect } from '@nats-io/transport-node';
import { createRegisters } from 'stele';
import { createNode, initStore } from 'stele/node';
import 'stele/recipes';
import { createMemoryRegisters, startTestCluster } from 'stele/testing';

const [servers = '', dataDir = ''] = process.argv.slice(2);
const nats = await connect({ servers, maxReconnectAttempts: -1, ignoreAuthErrorAbort: true });
await initStore({ dataDir, member: 'n1', members: ['n1'] });
const node = await createNode({ nats, dataDir });
const registers = createRegisters(nats, { timeoutMs: 60_000 });
console.log((await registers.write('orders.1', 'alice')).outcome, await registers.read('orders.1'));
await node.drain();
await nats.close();
const cluster = await startTestCluster({ members: 1, timeoutMs: 60_000 });
for (const each of [cluster.registers, createMemoryRegisters()]) console.log((await each.write('a', 1)).outcome);
await cluster.stop();
`;

test('a service with only the packages of @nats-io compiles, and runs a member and a client', async () => {
  const project = await createProject();
  onTestFinished(() => project.remove());
  const modules = join(project.directory, 'node_modules');
  // Package managers install an optional dependency unless they are told not to, and demand it of nobody.
  const manifest: unknown = JSON.parse(await readFile(join(modules, 'stele/package.json'), 'utf8'));
  expect(manifest).not.toHaveProperty('dependencies.nats');
  expect(manifest).toHaveProperty('optionalDependencies.nats');
  expect(manifest).toHaveProperty('peerDependenciesMeta.nats.optional', true);
  for (const copy of ['nats', 'stele/node_modules/nats']) await rm(join(modules, copy), { recursive: true });
  await mkdir(join(modules, '@nats-io'));
  await symlink(join(ROOT, 'node_modules/@nats-io/transport-node'), join(modules, '@nats-io/transport-node'));
  await project.write('service.ts', SERVICE);
  await project.write('service.js', SERVICE);
  expect(project.compile(['service.ts'], { module: ts.ModuleKind.NodeNext })).toEqual([]);

  const { url } = await natsServer();
  const service = startScript(join(project.directory, 'service.js'), [url, join(project.directory, 'data')]);
  expect(await service.ended).toMatchObject({ code: 0, stdout: 'won alice\nwon\nwon\n', stderr: '' });
});
