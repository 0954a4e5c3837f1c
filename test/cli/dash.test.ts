import { execFile } from 'node:child_process';
import { readdir } from 'node:fs/promises';
import { promisify } from 'node:util';
import { beforeAll, expect, test } from 'vitest';
import { type Cluster, startCluster } from '../support/cluster.ts';
import { MAIN } from '../support/command.ts';
import { createDecisionsStream, jetStreamConfig } from '../support/decisions-stream.ts';
import { temporaryDirectory } from '../support/host.ts';
import { undoAfterFile } from '../support/undo.ts';

let cluster: Cluster;
beforeAll(async () => {
  const { config, remove } = await jetStreamConfig();
  undoAfterFile.add(remove);
  cluster = await startCluster({ members: ['n1'], config });
  undoAfterFile.add(() => cluster.stop());
  await cluster.ready();
  await createDecisionsStream(cluster.connection);
});

test.each([
  ['backup - --member n1', 1],
  ['stream backup -', 1],
  ['report -', 1],
  ['export --to -', 1],
  ['backup ./- --member n1', 0],
])('stele %s writes a file named "-", with %i warnings', async (line, warnings) => {
  const cwd = await temporaryDirectory();
  const args = [MAIN, ...line.split(' '), '--nats', cluster.url];
  const { stderr } = await promisify(execFile)(process.execPath, args, { cwd });
  expect(stderr.match(/"-" is not standard output/g) ?? []).toHaveLength(warnings);
  expect(await readdir(cwd)).toEqual(['-']);
});
