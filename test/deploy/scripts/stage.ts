import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runInNewContext } from 'node:vm';
import { quoted } from '../engines/shell.ts';

/** A script that takes longer has waited for a call that hangs. */
const SCRIPT_TIMEOUT_MS = 170_000;

export const STAND_INS = join(import.meta.dirname, 'stand-ins');

/** A call of `kubectl` or `stele`. */
export interface Call {
  readonly program: string;
  readonly args: readonly string[];
  readonly cwd: string;
  /** Its standard input, if an argument names that. */
  readonly input: string;
}

/** Carries a call out, and returns the commands with which its stand-in ends. */
export type Performer = (call: Call) => string;

export const prints = (text: string) => `printf %s ${quoted(text)}`;
export const fails = (text: string, code = 1) => `echo ${quoted(text)} >&2; exit ${code}`;

/** The ways in which a call fails. Each gets the function that would carry it out. */
export const FAILURES = {
  'an error': () => fails('error: the stand-in fails'),
  // A child holds the output open, as under a wrapper of kubectl. Calls beside it get the time to end first.
  // The lock tells `sleep` of the hang, and ends with it under any signal.
  'a hang': () => '/bin/sleep 0.8; exec 9>"$STAGE/hanging"; flock 9; /bin/sleep 200 & wait',
  'a lost answer': (perform: () => string) => `(${perform()}) >/dev/null; ${fails('error: the answer is lost')}`,
  'an end without a word': () => 'exit 0',
} satisfies Record<string, (perform: () => string) => string>;

export interface Fault {
  /** One of the `calls` of an earlier run. */
  readonly at: NumberedCall;
  readonly by: keyof typeof FAILURES;
  /** Whether the repetitions of that call fail too. */
  readonly lasts?: boolean;
}

/** A call, and how many equal ones came before it. */
export interface NumberedCall {
  readonly text: string;
  readonly repetition: number;
}

export interface Ended {
  readonly code: number | null;
  readonly stderr: string;
  /** Both outputs. */
  readonly said: string;
  readonly calls: readonly NumberedCall[];
  /** Whether the fault has struck. */
  readonly isStruck: boolean;
}

/** A directory in which scripts run with stand-ins for `kubectl` and `stele`, and with a clock that does not wait. */
export class Stage {
  readonly directory = mkdtempSync(join(tmpdir(), 'stele-stage-'));

  constructor() {
    writeFileSync(join(this.directory, 'clock'), '1800000000\n');
  }

  /** Runs a script with `sh`. It rejects if the performer throws, or the script does not end. */
  async run(words: readonly string[], performer: Performer, fault?: Fault): Promise<Ended> {
    const calls: NumberedCall[] = [];
    const errors: unknown[] = [];
    let isStruck = false;
    const answer = (call: Call) => {
      if (call.program === 'node') return evaluate(call);
      const text = this.#textOf(call);
      const repetition = calls.filter((earlier) => earlier.text === text).length;
      calls.push({ text, repetition });
      const past = fault?.at.text === text ? repetition - fault.at.repetition : -1;
      if (fault === undefined || !(fault.lasts ? past >= 0 : past === 0)) return performer(call);
      isStruck = true;
      return FAILURES[fault.by](() => performer(call));
    };
    const server = createServer((socket) => serve(socket, answer, (error) => errors.push(error)));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const ended = await this.#spawn(words, (server.address() as AddressInfo).port).finally(() => server.close());
    if (errors.length > 0) throw errors[0];
    return { ...ended, calls, isStruck };
  }

  remove(): void {
    rmSync(this.directory, { recursive: true, force: true });
  }

  /** Leaves out what differs from run to run. */
  #textOf({ program, args }: Call): string {
    return [program, ...args]
      .join(' ')
      .replaceAll(this.directory, '')
      .replace(/\d{10}(-\d+)?/g, 'TIME');
  }

  async #spawn(words: readonly string[], port: number) {
    const PATH = `${STAND_INS}:${process.env.PATH}`;
    const env = { PATH, STAGE: this.directory, STAGE_PORT: String(port) };
    const child = spawn('sh', words, { cwd: this.directory, env, stdio: ['ignore', 'pipe', 'pipe'] });
    let [said, stderr] = ['', ''];
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text: Buffer) => (said += text));
    child.stderr.on('data', (text: Buffer) => (stderr += text));
    try {
      const [code] = await once(child, 'close', { signal: AbortSignal.timeout(SCRIPT_TIMEOUT_MS) });
      return { code: code as number | null, said, stderr };
    } catch {
      child.kill('SIGKILL');
      throw new Error(`${words.join(' ')} has not ended. It said:\n${said}`);
    }
  }
}

/** Does the work of `node --print` in a pod. Starting Node would take most of the time of these tests. */
function evaluate({ args: [, code = '', ...args] }: Call): string {
  return prints(`${runInNewContext(code, { process: { argv: ['node', ...args] } })}\n`);
}

/** Answers one stand-in. It sends the number of its words, and ends each with a zero byte. */
function serve(socket: Socket, answer: Performer, onError: (error: unknown) => void): void {
  let received = '';
  // A watchdog may end the stand-in at any time.
  socket.on('error', () => undefined);
  socket.on('data', (bytes) => {
    received += bytes;
    const words = received.split('\0').slice(0, -1);
    const [count, cwd = '', input = '', program = '', ...args] = words;
    if (words.length !== Number(count)) return;
    try {
      socket.end(`${answer({ program, args, cwd, input })}\0`);
    } catch (error) {
      onError(error);
      socket.end('exit 99\0');
    }
  });
}
