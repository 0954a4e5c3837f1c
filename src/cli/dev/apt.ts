import { spawnSync } from 'node:child_process';

const AS_ROOT = process.getuid?.() === 0 ? [] : ['sudo', '-n'];

/** Returns whether a program exists, and exits with 0. */
export function runs(command = '', ...args: string[]): boolean {
  return spawnSync(command, args).status === 0;
}

/** Returns whether this user may run `apt-get`: as root, or with a `sudo` that asks for no password. */
export function mayInstall(): boolean {
  return runs(...AS_ROOT, 'apt-get', '--version');
}

/**
 * Installs packages with `apt-get`, whose output goes to standard error. The caller checks the result.
 * @param then a shell command to run as root afterwards.
 */
export function install(packages: readonly string[], then = ''): void {
  const script = `set -e
apt-get update -qq
DEBIAN_FRONTEND=noninteractive apt-get install -qq -y ${packages.join(' ')}
${then}`;
  const [command = '', ...args] = [...AS_ROOT, 'sh', '-c', script];
  spawnSync(command, args, { stdio: ['ignore', process.stderr, 'inherit'] });
}
