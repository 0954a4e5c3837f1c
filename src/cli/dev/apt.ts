import { spawnSync } from 'node:child_process';
import { createInterface } from 'node:readline';
import { isatty } from 'node:tty';

const isRoot = () => process.getuid?.() === 0;
const isAtTerminal = () => isatty(0) && isatty(2);

/** Returns the words that run a command as root. Only at a terminal may `sudo` ask for a password. */
function asRoot(): string[] {
  if (isRoot()) return [];
  return isAtTerminal() ? ['sudo'] : ['sudo', '-n'];
}

/** Returns whether a program exists, and exits with 0. */
export function runs(command = '', ...args: string[]): boolean {
  return spawnSync(command, args).status === 0;
}

/** Returns whether packages may be installed with `apt-get`. At a terminal, it asks before the first use of `sudo`. */
export async function mayInstall(packages: readonly string[], signal?: AbortSignal): Promise<boolean> {
  if (!isRoot() && isAtTerminal()) {
    if (!runs('sh', '-c', 'command -v apt-get && command -v sudo')) return false;
    if (!(await agrees(`stele needs ${packages.join(', ')}. Install with sudo apt-get? [y/N] `, signal))) return false;
  }
  return runs(...asRoot(), 'apt-get', '--version');
}

/** Asks a question. Ctrl-C, the end of the input and an aborted signal count as no. */
function agrees(question: string, signal: AbortSignal | undefined): Promise<boolean> {
  const terminal = createInterface({ input: process.stdin, output: process.stderr, signal });
  return new Promise<boolean>((resolve) => {
    terminal.once('close', () => resolve(false));
    terminal.question(question, (answer) => resolve(/^y(es)?$/i.test(answer.trim())));
  }).finally(() => terminal.close());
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
  const [command = '', ...args] = [...asRoot(), 'sh', '-c', script];
  spawnSync(command, args, { stdio: ['ignore', process.stderr, 'inherit'] });
}
