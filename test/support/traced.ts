import { headers, type MsgHdrs } from 'nats';
import { NatsConnectionImpl } from 'nats/lib/nats-base-client/nats.js';
import { afterAll, beforeAll, onTestFinished } from 'vitest';

/** The header that a traced connection appends. */
export const SPAN = '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01';

/** Whether every file of tests runs with wrapped connections, as in `npm run test:traced`. */
export const IS_ALL_TRACED = process.env.TRACE_CONNECTIONS === '1';

let isSuspended = false;

/** Leaves the messages of the calling test as they are, because it asserts their exact headers or size. */
export function suspendTracing(): void {
  isSuspended = true;
  onTestFinished(() => {
    isSuspended = false;
  });
}

/** Makes headers that are sent exactly as they are written, also by a wrapped connection. */
export function rawHeaders(text: string): MsgHdrs {
  return { encode: () => Buffer.from(text), append: () => undefined } as unknown as MsgHdrs;
}

/**
 * Wraps all connections as tracing agents do, while the calling file of tests runs: whatever is published has a header more, or
 * headers where it had none.
 */
export function traceConnections(): void {
  const { prototype } = NatsConnectionImpl;
  const own = prototype.publish;
  beforeAll(() => {
    prototype.publish = function (subject, payload, options = {}) {
      if (isSuspended) return own.call(this, subject, payload, options);
      options.headers ??= headers();
      options.headers.append('traceparent', SPAN);
      return own.call(this, subject, payload, options);
    };
  });
  afterAll(() => {
    prototype.publish = own;
  });
}

/**
 * Runs the calling file of tests with wrapped connections.
 * @param files tests to run once more in this way, by their paths below `test/`.
 */
export async function runTraced(...files: readonly string[]): Promise<void> {
  if (IS_ALL_TRACED) return;
  traceConnections();
  // Files of tests share the modules that are loaded. With a query, a file that has run before declares its tests again.
  for (const file of files) await import(new URL(`../${file}?traced`, import.meta.url).href);
}
