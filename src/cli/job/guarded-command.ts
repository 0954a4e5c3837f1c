import { type ChildProcess, fork } from 'node:child_process';
import { extname } from 'node:path';
import { UnavailableError } from '../../common/contract/errors.ts';
import { type Ending, type Order, type Report, signalGroup } from './messages.ts';

const GUARD = new URL(`guard${extname(import.meta.url)}`, import.meta.url);

/** A command in a process group of its own, which does not outlive this process: see `guard.ts`. */
export class GuardedCommand {
  /** Resolves once the command can be started without delay. */
  readonly ready: Promise<void>;
  readonly #guard: ChildProcess;
  readonly #ended: Promise<Ending>;
  #pid: number | undefined;

  /** Starts the guard. The command will have the standard streams of this process, and more variables. */
  constructor(variables: Readonly<Record<string, string>>) {
    const env = { ...process.env, ...variables };
    // In a session of its own, the guard survives a signal to the group of this process.
    const guard = fork(GUARD, { env, stdio: ['inherit', 'inherit', 'inherit', 'ipc'], detached: true });
    this.#guard = guard;
    this.ready = new Promise((resolve, reject) => {
      const fail = () => reject(new UnavailableError('The process that guards the command could not be started.'));
      guard
        .once('message', () => resolve())
        .on('error', reject)
        .on('close', fail);
    });
    this.#ended = new Promise((resolve) => {
      guard.on('message', (report: Report) => {
        if (report.type === 'started') this.#pid = report.pid;
        else if (report.type !== 'ready') {
          this.#pid = undefined;
          resolve(report);
        }
      });
      guard.on('close', () => {
        // If somebody has killed the guard, nothing would end the command after a crash of this process.
        signalGroup(this.#pid, 'SIGKILL');
        resolve({ type: 'signaled', signal: 'SIGKILL' });
      });
    });
  }

  /** Runs the command. Resolves once it has ended, and the rest of its group is killed. */
  run(command: readonly string[]): Promise<Ending> {
    this.#send({ command });
    return this.#ended;
  }

  /** Sends a signal to the group of the command. */
  signal(signal: NodeJS.Signals): void {
    if (this.#pid === undefined) this.#send({ signal });
    else signalGroup(this.#pid, signal);
  }

  /** Lets the guard end, also if it never got a command. */
  dismiss(): void {
    if (this.#guard.connected) this.#guard.disconnect();
  }

  #send(order: Order): void {
    // It fails only if the guard has ended, which ends the run too.
    this.#guard.send(order, () => undefined);
  }
}
