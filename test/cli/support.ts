import { type ChildProcess, spawn } from 'node:child_process';
import { MAIN, nodeArguments } from '../support/command.ts';

interface Ended {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  readonly bytes: Buffer;
  readonly stdout: string;
  readonly stderr: string;
}

/** A running `stele` command. */
export interface Running {
  readonly process: ChildProcess;
  readonly pid: number;
  readonly ended: Promise<Ended>;
  /** Returns the text that it has printed so far, on both streams. */
  printed(): string;
  /** Resolves with the match once it has printed such a text. Rejects if it ends before. */
  untilPrinted(pattern: RegExp): Promise<RegExpExecArray>;
}

/** Starts the command line as a user would, without the caller's own STELE_ variables. */
export function start(args: readonly string[], environment: Record<string, string> = {}): Running {
  return startScript(MAIN, args, environment);
}

/** Starts a file, TypeScript or JavaScript. */
export function startScript(
  file: string,
  args: readonly string[] = [],
  environment: Record<string, string> = {},
): Running {
  const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('STELE_'));
  const child = spawn(process.execPath, [...nodeArguments(file), ...args], {
    env: { ...Object.fromEntries(inherited), ...environment },
    stdio: ['pipe', 'pipe', 'pipe'],
  });
  const out: Buffer[] = [];
  const err: Buffer[] = [];
  const all: Buffer[] = [];
  const watchers = new Set<() => void>();
  const collect = (into: Buffer[]) => (chunk: Buffer) => {
    into.push(chunk);
    all.push(chunk);
    for (const watcher of watchers) watcher();
  };
  child.stdout.on('data', collect(out));
  child.stderr.on('data', collect(err));
  const printed = () => Buffer.concat(all).toString();
  const ended = new Promise<Ended>((resolve) => {
    child.once('close', (code, signal) => {
      const bytes = Buffer.concat(out);
      resolve({ code, signal, bytes, stdout: bytes.toString(), stderr: Buffer.concat(err).toString() });
    });
  });
  return {
    process: child,
    pid: child.pid ?? Number.NaN,
    ended,
    printed,
    untilPrinted: (pattern) =>
      new Promise((resolve, reject) => {
        const look = () => {
          const match = pattern.exec(printed());
          if (match === null) return;
          watchers.delete(look);
          resolve(match);
        };
        watchers.add(look);
        void ended.then(() => reject(new Error(`It ended without printing ${pattern}, but: ${printed()}`)));
        look();
      }),
  };
}

/** Makes the clock of a process run thirty times as fast: a member retries for up to a minute before it gives up. */
export const FAST_CLOCK = {
  NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(
    'const now = performance.now.bind(performance); performance.now = () => 30 * now();',
  )}`,
};

/** Runs a command to its end. */
export function run(args: readonly string[], given: { input?: Uint8Array; env?: Record<string, string> } = {}) {
  const running = start(args, given.env);
  running.process.stdin?.end(given.input);
  return running.ended;
}
