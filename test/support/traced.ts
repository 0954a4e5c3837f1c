import { headers, type NatsConnection } from 'nats';
import { NatsConnectionImpl } from 'nats/lib/nats-base-client/nats.js';

/** The header that `traced` appends. */
export const SPAN = '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01';

/** Wraps a connection as tracing agents do: whatever is published has a header more, or headers where it had none. */
export function traced(connection: NatsConnection): NatsConnection {
  const own = connection.publish;
  connection.publish = function (subject, payload, options = {}) {
    options.headers ??= headers();
    options.headers.append('traceparent', SPAN);
    return own.call(this, subject, payload, options);
  };
  return connection;
}

// `TRACED=1 npx vitest run` wraps every connection that the tests make.
if (process.env.TRACED !== undefined) traced(NatsConnectionImpl.prototype as NatsConnection);
