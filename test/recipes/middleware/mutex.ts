import { once } from 'node:events';
import type { ServerResponse } from 'node:http';
import { finished } from 'node:stream/promises';

/** The ways in which code waits until a response has been sent. */
export const WAITS = {
  finish: (response) => once(response, 'finish'),
  close: (response) => once(response, 'close'),
  finished: (response) => finished(response),
} satisfies Record<string, (response: ServerResponse) => Promise<unknown>>;

export type Mutex = ReturnType<typeof mutexUntil>;

/** Returns middleware that lets one request pass at a time, until its response has been sent. */
export function mutexUntil(wait: keyof typeof WAITS) {
  let last: Promise<unknown> = Promise.resolve();
  return (_request: unknown, response: ServerResponse, next: () => void): Promise<unknown> => {
    last = last.then(async () => {
      next();
      // `finished` rejects if a trial is cut off, and its connections with it.
      await WAITS[wait](response).catch(() => undefined);
    });
    return last;
  };
}

/** Runs a handler whose result the framework sends, which therefore cannot wait for the end of its turn. */
export function inTurn<Result>(mutex: Mutex | undefined, response: ServerResponse, handle: () => Promise<Result>) {
  return mutex ? new Promise<void>((resolve) => void mutex(undefined, response, resolve)).then(handle) : handle();
}
