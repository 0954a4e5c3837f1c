import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import type { Undo } from '../../support/undo.ts';
import { after, local, quoted, type Shell, through, until } from './shell.ts';

/** Clears the environment, so that no setting of this machine's Docker, npm or stele applies. */
export const CLEAN = 'env -i HOME=/root PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin';

interface SandboxOptions {
  /** A directory that it may write to. */
  readonly work: string;
  /** The directories that make up its root file system, the uppermost first. */
  readonly layers: readonly string[];
  readonly readable: readonly string[];
}

/**
 * Starts a Debian in namespaces of its own, without a link to any network, and returns its shell. All its processes and
 * mounts end with this process.
 */
export async function startSandbox({ work, layers, readable }: SandboxOptions, undo: Undo): Promise<Shell> {
  const own = await local(`echo "$(findmnt -n -f -t cgroup2 -o TARGET)$(sed -n 's/^0:://p' /proc/self/cgroup)"`);
  if (!own.startsWith('/sys/')) throw new Error('The sandbox needs cgroups of version 2, which are not mounted.');
  const cgroup = quoted(join(own.trim(), `stele-deployments-${process.pid}`));
  await local(`mkdir ${cgroup}`);
  undo.add(() => until(local, `find ${cgroup} -depth -type d -delete`));
  const enterCgroup = `echo $$ >${cgroup}/cgroup.procs`;

  const words = ['bash', join(import.meta.dirname, 'sandbox.sh'), work, layers.join(':'), ...readable];
  const unshare = 'unshare --mount --net --pid --ipc --uts --cgroup --fork --kill-child';
  const child = spawn('bash', ['-e', '-c', `${enterCgroup}; exec ${CLEAN} ${unshare} ${words.map(quoted).join(' ')}`], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const ended = once(child, 'exit');
  undo.add(async () => {
    child.stdin.end();
    await ended;
  });
  const isReady = await Promise.race([once(child.stdout, 'data').then(() => true), ended.then(() => false)]);
  if (!isReady) throw new Error('This machine has refused the sandbox, for the reason above.');

  const first = (await local(`pgrep --parent ${child.pid}`)).trim();
  return through(`nsenter --target ${first} --all ${CLEAN}`, after(enterCgroup, local));
}
