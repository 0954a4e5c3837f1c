import { join } from 'node:path';
import { expect, test } from 'vitest';
import { run } from '../../cli/support.ts';
import { startCluster } from '../../support/cluster.ts';
import { plant } from '../../support/planted.ts';
import { settleWrite } from '../../support/raw.ts';
import { undo } from '../../support/undo.ts';
import type { Version } from './commits.ts';
import { builtRelease } from './releases.ts';

/** 0.2.1 sends no digests, and 0.1.2 does not send registers by name either. */
const [WITHOUT_DIGESTS, WITHOUT_NAMES] = ['0.2.1', '0.1.2'] as const;

async function clusterOf(version: Version) {
  const release = await builtRelease(version);
  const main = join(release, 'dist/cli/main.js');
  const cluster = await startCluster({ main });
  undo.add(() => cluster.stop());
  await cluster.ready();
  await settleWrite(cluster.connection, 'orders.1', 'alice', 'a');
  const verify = () => run(['members', 'verify'], { env: { STELE_NATS: cluster.url } });
  return { cluster, main, verify };
}

test('members of 0.2.1 are compared, with each other and with this release', async () => {
  const { cluster, main, verify } = await clusterOf(WITHOUT_DIGESTS);
  expect(await verify()).toMatchObject({ code: 0 });
  await plant(cluster, [
    { name: 'split', at: ['n1', 'n2'], value: 'alice' },
    { name: 'split', at: ['n3'], value: 'bob' },
  ]);
  for (const id of cluster.members) cluster.start(id, undefined, [], id === 'n3' ? main : undefined);
  await cluster.ready();
  expect(await verify()).toMatchObject({ code: 7, stdout: expect.stringContaining('decisions: 1\n  split\n') });
});

test('members of 0.1.2 are never said to agree', async () => {
  const { verify } = await clusterOf(WITHOUT_NAMES);
  expect(await verify()).toMatchObject({ code: 3, stdout: expect.stringMatching(/n1 was not compared: .*upgrade/i) });
});
