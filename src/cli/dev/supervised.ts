import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { BadInputError } from '../../common/contract/errors.ts';
import { after } from '../../common/timing/timers.ts';
import { byteLines } from '../admin/files/byte-lines.ts';
import { EXIT } from '../failure.ts';
import { say } from '../output.ts';

const RESTART_PAUSE_MS = 1_000;
/** The time for a process to stop. A member drains for up to five seconds. */
const STOP_TIMEOUT_MS = 8_000;
/** The exit codes after which a restart would fail in the same way. */
const HOPELESS: readonly (number | null)[] = [EXIT.badInput, EXIT.storeRefused, EXIT.driverMissing];
/** The length at which a line is cut. */
const LINE_BYTES_MAX = 65_536;
/**
 * Matches lines that are not shown. A NATS server logs these levels constantly, and warns of passwords, which are not
 * secret here.
 */
const CHATTER = /\[(INF|DBG|TRC)\]|Plaintext passwords/;
/** Matches the routine lines of a member. The progress of a slow start is not among them. */
const ROUTINE = /^\[[\d:.]+\] INFO: (?!.* %$)/;
const METRICS = /metrics and probes on http:\S+/;

/**
 * A `stele` command in its own process, which is restarted when it dies.
 *
 * The process leads its own process group, so Ctrl-C reaches only `stele dev`, which then stops its processes in
 * order. If `stele dev` is killed, the IPC channel closes and the process exits.
 */
export class Supervised {
  readonly name: string;
  /** Whether routine lines are left out. */
  isQuiet = false;
  /** The words in which a member has logged the address of its metrics. */
  metrics: string | undefined;
  readonly #args: readonly string[];
  readonly #stopping = new AbortController();
  readonly #ended: Promise<void>;
  #child: ChildProcess;
  #hasGivenUp = false;
  /** Set from `halt` until `restart`. */
  #halt: PromiseWithResolvers<void> | undefined;
  #isPaused = false;

  constructor(name: string, args: readonly string[]) {
    this.name = name;
    this.#args = args;
    this.#stopping.signal.addEventListener('abort', () => this.restart());
    this.#child = this.#start();
    this.#ended = this.#supervise();
  }

  /** The process id. Undefined if a restart would not help. */
  get pid(): number | undefined {
    return this.#hasGivenUp ? undefined : this.#child.pid;
  }

  get state(): 'running' | 'paused' | 'down' {
    const { exitCode, signalCode } = this.#child;
    if (this.#halt !== undefined || exitCode !== null || signalCode !== null) return 'down';
    return this.#isPaused ? 'paused' : 'running';
  }

  /** Kills the process, and does not restart it. */
  halt(): void {
    this.#halt ??= Promise.withResolvers();
    killGroup(this.#child);
  }

  /** Starts the process again after `halt`. */
  restart(): void {
    this.#halt?.resolve();
    this.#halt = undefined;
  }

  pause(): void {
    this.#signal('SIGSTOP');
    this.#isPaused = true;
  }

  resume(): void {
    this.#signal('SIGCONT');
    this.#isPaused = false;
  }

  /** Stops the process, and kills it if that takes too long. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    if (this.#isPaused) this.resume();
    if (this.#child.connected) this.#child.disconnect();
    const giveUp = () => {
      this.kill();
      this.#say('it did not stop in time and is killed');
    };
    await this.#ended.finally(after(STOP_TIMEOUT_MS, giveUp, () => undefined));
  }

  /** Kills the process and all its children. */
  kill(): void {
    this.#stopping.abort();
    killGroup(this.#child);
  }

  #signal(signal: NodeJS.Signals): void {
    if (process.platform === 'win32') throw new BadInputError('Windows cannot pause a process. Nothing was done.');
    if (this.#child.pid !== undefined && this.state !== 'down') process.kill(-this.#child.pid, signal);
  }

  #start(): ChildProcess {
    const child = fork(process.argv[1] ?? '', this.#args, {
      detached: process.platform !== 'win32',
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
      // Only one process can listen on a debugger's port.
      execArgv: process.execArgv.filter((argument) => !argument.startsWith('--inspect')),
    });
    for (const input of [child.stdout, child.stderr]) {
      if (input !== null) void this.#pass(input);
    }
    return child;
  }

  async #supervise(): Promise<void> {
    const { signal } = this.#stopping;
    for (;;) {
      const how = await endOf(this.#child);
      killGroup(this.#child);
      if (signal.aborted) return;
      this.#hasGivenUp = HOPELESS.includes(this.#child.exitCode);
      if (this.#hasGivenUp) return this.#say(`it ${how}, and is not restarted: that would not help`);
      this.#say(`it ${how}; it restarts ${this.#halt === undefined ? 'in a second' : 'on request of the page'}`);
      if (this.#halt === undefined) await sleep(RESTART_PAUSE_MS, undefined, { signal }).catch(() => undefined);
      while (this.#halt !== undefined && !signal.aborted) await this.#halt.promise;
      if (signal.aborted) return;
      this.#child = this.#start();
      this.#isPaused = false;
      this.#say(`it is process ${this.#child.pid} now`);
    }
  }

  async #pass(output: AsyncIterable<Uint8Array>): Promise<void> {
    for await (const line of byteLines(output, LINE_BYTES_MAX)) this.#say(line.toString().trimEnd());
  }

  #say(line: string): void {
    this.metrics ??= METRICS.exec(line)?.[0];
    if (!CHATTER.test(line) && !(this.isQuiet && ROUTINE.test(line))) say(`${this.name} | ${line}`);
  }
}

async function endOf(child: ChildProcess): Promise<string> {
  try {
    const [code, signal] = await once(child, 'exit');
    return signal === null ? `ended with exit code ${code}` : `was killed by ${signal}`;
  } catch (error) {
    return `could not be started (${(error as Error).message})`;
  }
}

function killGroup(child: ChildProcess): void {
  try {
    if (process.platform === 'win32') child.kill('SIGKILL');
    else process.kill(-(child.pid ?? Number.NaN), 'SIGKILL');
  } catch {
    // Nothing is left of the group.
  }
}
