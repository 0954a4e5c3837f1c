import { execFile } from 'node:child_process';
import { readlinkSync } from 'node:fs';
import { promisify } from 'node:util';
import { startChild } from '../../test/faults/torture/children.ts';
import { isThere } from '../../test/support/path.ts';

const run = promisify(execFile);
/** The programs that lay a network, with their packages in Debian. */
const NEEDED = {
  go: 'golang-go',
  ip: 'iproute2',
  nsenter: 'util-linux',
  setpriv: 'util-linux',
  unshare: 'util-linux',
};
/** The variable that names the network namespace in which the benchmark was started. */
const OUTER = 'STELE_BENCH_OUTER_NAMESPACE';

/** Returns the network namespace of a process, this one unless given. */
export function namespaceOf(pid: number | 'self' = 'self'): string {
  return readlinkSync(`/proc/${pid}/ns/net`);
}

/** Whether this process has a network of its own, from `runApart`. */
export function isApart(): boolean {
  const outer = process.env[OUTER];
  return outer !== undefined && outer !== namespaceOf();
}

/**
 * Runs this same command line in a network namespace of its own, which ends with it. The network of the machine stays as it is.
 * @returns the exit code.
 */
export async function runApart(): Promise<number> {
  const missing = missingFrom(isThere) ?? (await forbidden());
  if (missing !== undefined) {
    console.error(missing);
    return 1;
  }
  const again = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
  // Its own process group lets Ctrl-C reach it once, from here. `setpriv` ends it also when this process is killed.
  const child = startChild('unshare', [...apart(), 'setpriv', '--pdeathsig', 'TERM', ...again], {
    stdio: ['ignore', 'inherit', 'inherit'],
    detached: true,
    env: { ...process.env, [OUTER]: namespaceOf() },
  });
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => child.process.kill(signal));
  const exit = await child.exit;
  return typeof exit === 'number' ? exit : 1;
}

/** Says which programs a machine lacks, and the command that installs them; undefined if it has all. */
export function missingFrom(has: (program: string) => boolean): string | undefined {
  const programs = Object.entries(NEEDED).filter(([program]) => !has(program));
  if (programs.length === 0) return undefined;
  const packages = new Set(programs.map(([, name]) => name));
  const names = programs.map(([program]) => program).join(', ');
  return `The hosts are network namespaces of Linux. Missing here: ${names}.\nOn Debian: apt-get install ${[...packages].join(' ')}`;
}

/** Says why this user may not make a network; undefined if all is well. */
export async function forbidden(): Promise<string | undefined> {
  const tried = await run('unshare', [...apart(), 'ip', 'tuntap', 'add', 'trial', 'mode', 'tun']).catch(
    (error: Error) => error,
  );
  if (!(tried instanceof Error)) return undefined;
  return `This user may not make a network namespace with a device: ${tried.message.trim()}\nRun it as root: sudo env "PATH=$PATH" npm run bench -- network`;
}

/** The options that make a namespace. Users other than root are root within it, where the system lets them. */
function apart(): string[] {
  return [...(process.getuid?.() === 0 ? [] : ['--map-root-user']), '--net'];
}
