import type { ServerResponse } from 'node:http';
import { addAbortSignal, finished, PassThrough } from 'node:stream';
import { fromPool } from './kit.ts';

/** The ways in which a handler learns that nobody waits for its response. */
export const WATCHERS = {
  nothing: () => undefined,
  close: (response, stop) => response.on('close', stop),
  finished: (response, stop) => finished(response, stop),
} satisfies Record<string, (response: ServerResponse, stop: () => void) => unknown>;

/** Returns the signal on which a handler stops. */
export function watch(response: ServerResponse, watcher: keyof typeof WATCHERS): AbortSignal {
  // A pipeline alone adds seven listeners, and Node warns of more than ten.
  response.setMaxListeners(30);
  const stopping = new AbortController();
  WATCHERS[watcher](response, () => stopping.abort());
  return stopping.signal;
}

/** Returns a stream that a pool fills later, as a database's cursor is. */
export function rowsOf(receipt: string, signal: AbortSignal): PassThrough {
  const rows = new PassThrough().on('error', () => undefined);
  fromPool(() => rows.end(receipt));
  return addAbortSignal(signal, rows);
}
