import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { beforeAll, expect, test } from 'vitest';
import { blocksOf } from '../docs/page.ts';
import { MAIN } from '../support/command.ts';
import { temporaryDirectory } from '../support/host.ts';
import { need } from '../support/programs.ts';
import { type ServiceWorld, startServiceWorld } from '../support/service-world.ts';
import { undoAfterFile } from '../support/undo.ts';
import { run } from './support.ts';

/** What the commands of the guide printed for real servers of these versions. */
const CONSUL = join(import.meta.dirname, 'recorded/consul-1.7.3.txt');
const ETCD = join(import.meta.dirname, 'recorded/etcd-3.4.16.txt');

let world: ServiceWorld;
beforeAll(async () => {
  world = await startServiceWorld();
  undoAfterFile.add(() => world.close());
});

const OF_CONSUL = /Consul.*base64.*jq line in docs\/GUIDE\.md/;
const OF_ETCD = /etcd.*base64.*jq line in docs\/GUIDE\.md/;

test.concurrent.each([
  ['[{"key":"a/b","flags":0,"value":"YWRh"}]', OF_CONSUL],
  ['{"key":"a/","flags":0,"value":""}', OF_CONSUL],
  ['{"Key":"a/b","Flags":0,"Value":"YWRh"}', OF_CONSUL],
  ['{"register":"a/b","flags":0,"value":"YWRh"}', OF_CONSUL],
  [readFileSync(ETCD, 'utf8').trim(), OF_ETCD],
  ['{"register":"YS9i","create_revision":2,"base64":"YWRh"}', OF_ETCD],
  ['{"subject":"a.b","seq":1,"data":"YWRh"}', /"data" may be base64: if so, call that field "base64"/],
])('no hint leads to storing the base64 of another store as text (%#)', async (line, why) => {
  const { code, stderr } = await run(['import', '-', '--nats', world.server.url], { input: Buffer.from(line) });
  expect({ code, stderr }).toEqual({ code: 2, stderr: expect.stringMatching(why) });
  expect(stderr).not.toMatch(/Did you mean|jq -c/);
  expect(world.member.writes).toEqual([]);
});

test('the lines of the guide import the bytes that Consul and etcd hold', async () => {
  need('jq');
  const lines = blocksOf('docs/GUIDE.md', 'sh').find((block) => block.includes('etcdctl'));
  const script = `consul() { cat "$CONSUL"; }; etcdctl() { cat "$ETCD"; }; npx() { shift; "$NODE" "$MAIN" "$@"; }\n${lines}`;
  const env = { PATH: process.env.PATH, NODE: process.execPath, MAIN, CONSUL, ETCD, STELE_NATS: world.server.url };
  await promisify(execFile)('sh', ['-ec', script], { env, cwd: await temporaryDirectory() });
  const held = [...world.member.decisions].map(([name, { proposal }]) => [
    name,
    Buffer.from(proposal.value).toString('latin1'),
  ]);
  expect(Object.fromEntries(held)).toEqual({
    'consul/a': 'ada',
    'consul/bytes': '\0\xff\n',
    'consul/empty': '',
    'consul/json': '{"n": 1.10}',
    'etcd/a': 'ada',
    'etcd/bytes': '\0\xff\n',
    'etcd/empty': '',
    '/etcd/json': '{"n": 1.10}',
  });
});
