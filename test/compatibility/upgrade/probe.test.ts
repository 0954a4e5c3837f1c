import { join } from 'node:path';
import { expect, test } from 'vitest';
import { startCluster } from '../../support/cluster.ts';
import { MAIN } from '../../support/command.ts';
import { rawRead } from '../../support/raw.ts';
import { undo } from '../../support/undo.ts';
import { builtRelease } from './releases.ts';

/** The first release whose members serve beside those of this one. */
const EARLIER = '0.1.3';

test('a member whose reads have timed out reads again once a member of 0.1.3 answers its probe', {
  timeout: 300_000,
}, async () => {
  const release = await builtRelease(EARLIER);
  const earlier = join(release, 'dist/cli/main.js');
  const cluster = await startCluster({ main: earlier });
  undo.add(() => cluster.stop());
  await cluster.ready();
  await cluster.kill('n3');
  cluster.start('n3', undefined, [], MAIN);
  await cluster.ready();
  const read = async () => (await rawRead(cluster.connection, 'unwritten')).outcome;

  for (const id of ['n1', 'n2']) await cluster.kill(id);
  await expect.poll(read).toBe('unavailable');
  cluster.start('n1', undefined, [], earlier);
  await cluster.ready(['n1', 'n3']);
  // NATS gives each read to one of the two members at random.
  await expect.poll(() => Promise.all(Array.from({ length: 40 }, read))).toEqual(Array(40).fill('empty'));
});
