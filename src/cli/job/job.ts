import { constants } from 'node:os';
import { systemReason } from '../admin/files/system-reason.ts';
import { EXIT } from '../failure.ts';
import { say } from '../output.ts';
import { GuardedCommand } from './guarded-command.ts';
import { type Ending, STOP_SIGNALS } from './messages.ts';

const OTHER_SIGNALS = ['SIGUSR1', 'SIGUSR2', 'SIGWINCH'] as const;
/** These would suspend stele alone, and the command would go on without a lease. */
const SUSPENDING_SIGNALS = ['SIGTSTP', 'SIGTTIN', 'SIGTTOU'] as const;

const ignore = (): void => undefined;

/** The command of `stele lock`, `lead` or `once`, which runs only under a lease, and the signals that concern it. */
export class Job {
  readonly command: readonly string[];
  /** Whether the command was ever started. */
  hasStarted = false;
  /** How it ended. Undefined while it has not, and if the end of its lease killed it. */
  ending: Ending | undefined;
  /** The first signal that asked this process to stop. */
  stoppedBy: NodeJS.Signals | undefined;
  readonly #leaving = new AbortController();
  #running: GuardedCommand | undefined;

  /** Takes over the signals of this process. */
  constructor(command: readonly string[]) {
    this.command = command;
    for (const signal of STOP_SIGNALS) process.on(signal, () => this.#stop(signal));
    for (const signal of OTHER_SIGNALS) process.on(signal, () => this.#running?.signal(signal));
  }

  /** Aborts once this process should leave. While the command runs, only the command decides that. */
  get signal(): AbortSignal {
    return this.#leaving.signal;
  }

  /** Aborts `signal`. */
  leave(): void {
    this.#leaving.abort();
  }

  /**
   * Runs the command, and returns its exit code as a shell would.
   * @throws the reason of `lease`, once the command is killed; or that of `signal`, in place of starting it.
   */
  async run(token: number, lease: AbortSignal): Promise<number> {
    const command = new GuardedCommand({ STELE_TOKEN: String(token) });
    const kill = () => command.signal('SIGKILL');
    try {
      await command.ready;
      for (const signal of [this.signal, lease]) signal.throwIfAborted();
      this.hasStarted = true;
      this.#running = command;
      lease.addEventListener('abort', kill);
      for (const signal of SUSPENDING_SIGNALS) process.on(signal, ignore);
      const ending = await command.run(this.command);
      if (lease.aborted && ending.type === 'signaled') {
        say('stele: the lease has ended, so the command was killed.');
        throw lease.reason;
      }
      if (ending.type === 'unstarted') {
        say(`stele: the command cannot be started: ${systemReason({ code: ending.errorCode }) ?? ending.errorCode}.`);
      }
      this.ending = ending;
      return exitCodeOfEnding(ending);
    } finally {
      for (const signal of SUSPENDING_SIGNALS) process.off(signal, ignore);
      lease.removeEventListener('abort', kill);
      command.dismiss();
      this.#running = undefined;
      if (this.stoppedBy !== undefined) this.leave();
    }
  }

  #stop(signal: NodeJS.Signals): void {
    this.stoppedBy ??= signal;
    if (this.#running === undefined) this.leave();
    else this.#running.signal(signal);
  }
}

export function exitCodeOfEnding(ending: Ending): number {
  if (ending.type === 'exited') return ending.exitCode;
  if (ending.type === 'signaled') return 128 + constants.signals[ending.signal];
  return ending.errorCode === 'ENOENT' ? EXIT.notFound : EXIT.notExecutable;
}
