import { expect, test } from 'vitest';
import { startCluster } from '../support/cluster.ts';
import { natsServer, temporaryDirectory } from '../support/host.ts';
import { undo } from '../support/undo.ts';
import { run } from './support.ts';

test('where no member answers, members and learners are told so (3)', async () => {
  const { url } = await natsServer();
  const env = { STELE_NATS: url };
  const list = await run(['members', 'list'], { env });
  expect(list).toMatchObject({ code: 3, stdout: '' });
  expect(list.stderr).toContain('No member answered');
  expect(await run(['init', '--learner', '--id', 'n4', '--data', '/nowhere/n4'], { env })).toMatchObject({ code: 3 });
});

const NEEDS_BOTH = 'two members needs both';

test.each([
  ['west,east', 'east', true],
  ['west,n9,n10', 'n10', false],
])('init with the members %s names %s as the home', async (members, home, needsBoth) => {
  const made = await run(['init', '--id', 'west', '--members', members, '--data', await temporaryDirectory()]);
  expect(made.stdout).toContain(`The home, which takes the writes, is ${home}:`);
  expect([made.code, made.stderr.includes(NEEDS_BOTH)]).toEqual([0, needsBoth]);
});

test('adding a second member warns that both are needed', async () => {
  const cluster = await startCluster({ members: ['n1'] });
  undo.add(() => cluster.stop());
  await cluster.ready();
  const env = { STELE_NATS: cluster.url };
  await run(['init', '--learner', '--id', 'n2', '--data', cluster.dataDir('n2')], { env });
  cluster.start('n2');
  const added = await run(['members', 'add', 'n2'], { env });
  expect(added).toMatchObject({ code: 0, stderr: expect.stringContaining(NEEDS_BOTH) });
});
