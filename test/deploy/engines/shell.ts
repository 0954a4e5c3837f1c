import { spawn } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';

const COMMAND_TIMEOUT_MS = 1_800_000;
const WAIT_MS = 180_000;
const RETRY_PAUSE_MS = 1_000;

/** Runs commands in bash, and returns all that they print. It rejects at the first one that fails. */
export type Shell = (commands: string) => Promise<string>;

/** Reports commands that have failed. */
class CommandsError extends Error {
  readonly outcome: string;

  constructor(commands: string, outcome: string) {
    super(`These commands failed:\n${commands}\n\n${outcome}`);
    this.outcome = outcome;
  }
}

/** Returns a shell that wraps each script, and leaves the wrapping out of its errors. */
function wrapping(shell: Shell, wrap: (commands: string) => string): Shell {
  return (commands) =>
    shell(wrap(commands)).catch((error: unknown) => {
      throw error instanceof CommandsError ? new CommandsError(commands, error.outcome) : error;
    });
}

export function quoted(word: string): string {
  return `'${word.replaceAll("'", "'\\''")}'`;
}

/** Returns the shell that runs each script after a first line, such as a `cd`. */
export function after(line: string, shell: Shell): Shell {
  return wrapping(shell, (commands) => `${line}\n${commands}`);
}

/** Returns the shell that a command such as `nsenter` leads to. */
export function through(command: string, shell: Shell): Shell {
  return wrapping(shell, (commands) => `exec ${command} bash -e -o pipefail -c ${quoted(commands)}`);
}

/** The shell of this machine. */
export const local: Shell = (commands) =>
  new Promise((resolve, reject) => {
    const child = spawn('bash', ['-e', '-o', 'pipefail', '-c', `exec 2>&1\n${commands}`], {
      stdio: ['ignore', 'pipe', 'ignore'],
      timeout: COMMAND_TIMEOUT_MS,
    });
    let said = '';
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      said += text;
    });
    child.on('error', reject);
    child.on('close', (code, signal) => {
      if (code === 0) resolve(said);
      else reject(new CommandsError(commands, `They ended with ${code ?? signal}, and printed:\n${said}`));
    });
  });

/** Repeats commands until they succeed and print what is wanted. */
export async function until(shell: Shell, commands: string, wanted = /^/): Promise<void> {
  const endMs = performance.now() + WAIT_MS;
  for (;;) {
    try {
      const said = await shell(commands);
      if (wanted.test(said)) return;
      throw new Error(`${commands}\ndid not print ${wanted}, but:\n${said}`);
    } catch (error) {
      if (performance.now() > endMs) throw error;
    }
    await sleep(RETRY_PAUSE_MS);
  }
}
