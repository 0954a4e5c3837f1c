import { headers } from 'nats';
import { NatsConnectionImpl } from 'nats/lib/nats-base-client/nats.js';
import { afterAll, beforeAll } from 'vitest';

/** The header that a traced connection appends. */
export const SPAN = '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01';

/**
 * Wraps all connections as tracing agents do, while the calling file of tests runs: whatever is published has a header more, or
 * headers where it had none.
 * @param files tests to run once more in this way, by their paths below `test/`.
 */
export async function runTraced(...files: readonly string[]): Promise<void> {
  const { prototype } = NatsConnectionImpl;
  const own = prototype.publish;
  beforeAll(() => {
    prototype.publish = function (subject, payload, options = {}) {
      options.headers ??= headers();
      options.headers.append('traceparent', SPAN);
      return own.call(this, subject, payload, options);
    };
  });
  afterAll(() => {
    prototype.publish = own;
  });
  // Files of tests share the modules that are loaded. With a query, a file that has run before declares its tests again.
  for (const file of files) await import(new URL(`../${file}?traced`, import.meta.url).href);
}
