import { spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryDirectory } from '../../support/host.ts';
import { SCRIPTS } from './rehearsal.ts';

/** Runs commands after common.sh, on the real clock. The pod is a directory, and its processes outlive `kubectl`. */
async function inScript(commands: string, prepare: (data: string) => void = () => undefined) {
  const directory = await temporaryDirectory();
  const data = join(directory, 'data');
  mkdirSync(data);
  prepare(data);
  const kubectl = `#!/bin/bash
    while [ "$1" != -- ]; do shift; done; shift
    (setsid bash -c '"$@" >out; echo $? >status' bash "\${@//\\/data/${data}}" </dev/null >/dev/null 2>&1 &)
    until [ -s status ]; do sleep 0.05; done
    cat out; code=$(cat status); rm status; exit "$code"`;
  writeFileSync(join(directory, 'kubectl'), kubectl, { mode: 0o755 });
  const env = { PATH: `${directory}:${process.env.PATH}`, STELE_PATIENCE_SECONDS: '1' };
  const script = `. ${SCRIPTS}/common.sh; ${commands}`;
  return spawnSync('sh', ['-c', script, join(SCRIPTS, 'script.sh')], { cwd: directory, env, encoding: 'utf8' });
}

test('a command that hangs in a pod is ended there too, and frees the volume for the next run', async () => {
  const { stdout, stderr } = await inScript("in_toolbox 'sleep 100' || echo failed; flock --wait 50 data echo free");
  expect([stdout, stderr]).toEqual(['failed\nfree\n', expect.stringContaining('has not ended within 1 seconds')]);
});

test('work on large files may take longer than one call', async () => {
  const { stdout } = await inScript(
    // Measuring itself must not depend on the speed of this machine.
    "limit=60; measure toolbox toolbox /data; limit=1; patiently in_toolbox 'sleep 2; echo restored'",
    (data) => writeFileSync(join(data, 'n1.backup'), Buffer.alloc(64 * 2 ** 20)),
  );
  expect(stdout).toBe('restored\n');
});
