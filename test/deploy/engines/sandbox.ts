import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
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
  /** Whether it gets a cgroup in each hierarchy of version 1 too. */
  readonly hasControllers?: boolean;
}

/**
 * Starts a Debian in namespaces of its own, without a link to any network, and returns its shell. All its processes and
 * mounts end with this process.
 */
export async function startSandbox(options: SandboxOptions, undo: Undo): Promise<Shell> {
  const { work, layers, readable, hasControllers = false } = options;
  const parents = [await ownCgroup(), ...(hasControllers ? await ownControllers() : [])];
  const cgroups = parents.map((parent) => quoted(join(parent, `stele-deployments-${process.pid}`)));
  for (const cgroup of cgroups) {
    await local(`mkdir ${cgroup}`);
    undo.add(() => until(local, `find ${cgroup} -depth -type d -delete`));
    // A new cpuset has no processors.
    await local(`cd ${cgroup}; if [ -e cpuset.mems ] && [ -e tasks ]; then cp ../cpuset.{cpus,mems} .; fi`);
  }
  const enterCgroup = cgroups.map((cgroup) => `echo $$ >${cgroup}/cgroup.procs`).join('; ');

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

async function ownCgroup(): Promise<string> {
  const own = await local(`echo "$(findmnt -n -f -t cgroup2 -o TARGET)$(sed -n 's/^0:://p' /proc/self/cgroup)"`);
  if (!own.startsWith('/sys/')) throw new Error('The sandbox needs cgroups of version 2, which are not mounted.');
  return own.trim();
}

/** Returns the directories of this process in the hierarchies of version 1. */
async function ownControllers(): Promise<string[]> {
  const lines = (await readFile('/proc/self/cgroup', 'utf8')).matchAll(/^[1-9]\d*:(?:name=)?(.+?):(.*)$/gm);
  const directories = Array.from(lines, ([, name = '', path = '']) => join('/sys/fs/cgroup', name, path));
  if (directories.length === 0) throw new Error('The nodes of Kubernetes need cgroups of version 1 beside version 2.');
  return directories;
}
