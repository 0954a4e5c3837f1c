import { say } from './output.ts';

/** The time in which signals count as one. A terminal, npm and a TypeScript runner may each pass on one Ctrl-C. */
const SAME_KEYSTROKE_MS = 300;
/** The exit codes of commands that a signal ended, as in a shell. */
const EXIT_CODES: Readonly<Record<string, number>> = { SIGHUP: 129, SIGINT: 130, SIGTERM: 143 };

/** The origin of a request to stop if nobody reads standard output any more. */
export const END_OF_OUTPUT = 'the end of its output';

export interface Shutdown {
  /** Aborted by the first request to stop. */
  readonly signal: AbortSignal;
  /** Resolves with the origin of the request. */
  readonly requested: Promise<string>;
  request(who: string): void;
}

/**
 * Listens for requests to stop: SIGINT, SIGTERM, SIGHUP (the terminal is gone), and the end of the process that
 * started this one with an IPC channel. So the processes of `stele dev` do not outlive it, even if it is killed.
 * @param atOnce called when a second signal demands an immediate exit.
 */
export function listenForShutdown(atOnce: () => void = () => undefined): Shutdown {
  const controller = new AbortController();
  const { signal } = controller;
  let firstMs = 0;
  const request = (who: string) => {
    if (!signal.aborted) firstMs = Date.now();
    controller.abort(who);
  };
  const requested = new Promise<string>((resolve) => {
    signal.addEventListener('abort', () => resolve(String(signal.reason)));
  });
  for (const [name, code] of Object.entries(EXIT_CODES)) {
    process.on(name, () => {
      if (signal.aborted && Date.now() - firstMs > SAME_KEYSTROKE_MS) {
        atOnce();
        process.exit(code);
      }
      request(name);
    });
  }
  const onParentGone = () => request('the process that started it has left');
  process.once('disconnect', onParentGone);
  // False, not undefined, says that the channel closed before anybody listened.
  if (process.connected === false) onParentGone();
  return { signal, requested, request };
}

/** Returns the exit code for the origin of a request to stop. Undefined unless that is a signal. */
export function exitCodeOfSignal(who: string): number | undefined {
  return EXIT_CODES[who];
}

/**
 * Runs `work`. A signal ends the process at once, but in order.
 * @param leave called on a signal. It removes unfinished results synchronously, and describes what is left.
 */
export async function interruptible<Result>(describeState: () => string, work: () => Promise<Result>): Promise<Result> {
  const listeners = Object.entries(EXIT_CODES).map(([signal, code]) => {
    const listener = () => {
      say(`stele: stopped by ${signal}. ${describeState()}`);
      process.exit(code);
    };
    process.on(signal, listener);
    return [signal, listener] as const;
  });
  try {
    return await work();
  } finally {
    for (const [signal, listener] of listeners) process.off(signal, listener);
  }
}

/**
 * Runs `work`, which a signal undoes completely.
 * @param discard removes the results so far, synchronously.
 */
export function orNothing<Result>(discard: () => void, work: () => Promise<Result>): Promise<Result> {
  const describeState = () => {
    discard();
    return 'Nothing was created.';
  };
  return interruptible(describeState, work);
}
