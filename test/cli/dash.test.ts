import { execFile } from 'node:child_process';
import { readdir } from 'node:fs/promises';
import { promisify } from 'node:util';
import { beforeAll, expect, test } from 'vitest';
import { type Cluster, startCluster } from '../support/cluster.ts';
import { MAIN } from '../support/command.ts';
import { temporaryDirectory } from '../support/host.ts';
import { undoAfterFile } from '../support/undo.ts';

let cluster: Cluster;
beforeAll(async () => {
  cluster = await startCluster({ members: ['n1'] });
  undoAfterFile.add(() => cluster.stop());
  await cluster.ready();
});

/** Runs a command in an empty directory. */
async function filesAfter(line: string) {
  const cwd = await temporaryDirectory();
  const args = [MAIN, ...line.split(' '), '--nats', cluster.url];
  const { code, stderr } = await promisify(execFile)(process.execPath, args, { cwd }).then(
    (ended) => ({ ...ended, code: 0 }),
    (error: { code: number; stderr: string }) => error,
  );
  return { code, stderr, files: await readdir(cwd) };
}

test.each([
  'backup - --member n1',
  'stream backup -',
  'report -',
  'export --to -',
  'export -',
  'list -',
  'watch - --timeout 1',
  'write - orders.17',
  'retire - --yes',
])('stele %s is refused, and creates nothing', async (line) => {
  expect(await filesAfter(line)).toEqual({
    code: 2,
    stderr: expect.stringContaining('"-" is not standard'),
    files: [],
  });
});

test('a file can still be called "-"', async () => {
  expect(await filesAfter('backup ./- --member n1')).toMatchObject({ code: 0, files: ['-'] });
});
