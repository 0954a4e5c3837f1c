import { attempt } from '../timing/timers.ts';

/** The fields of a NATS server's info that are used. */
interface ServerInfo {
  readonly headers?: boolean;
}

/** Describes what a NATS server lacks, as a sentence. Returns undefined if stele can use it. */
export function problemWithServer(info: ServerInfo | undefined): string | undefined {
  // Older servers do not report headers, and have none.
  if (info === undefined || info.headers === true) return undefined;
  return 'This NATS server does not support headers, which stele needs for outcomes. Remove `no_header_support` from its configuration, or run nats-server 2.2 or later.';
}

/**
 * Passes on the status updates of a connection to NATS.
 * @returns a function that stops it.
 */
export function followStatus<Status>(
  connection: { status(): AsyncIterable<Status> },
  hear: (status: Status) => void,
): () => void {
  const statuses: AsyncIterable<Status> & { stop?: () => void } = connection.status();
  let isOver = false;
  const follow = async () => {
    for await (const status of statuses) {
      if (isOver) return;
      // An exception would reject a promise that nobody handles, and end the process.
      attempt(
        () => hear(status),
        () => undefined,
      );
    }
  };
  void follow();
  return () => {
    isOver = true;
    // `stop` is missing in the library's types. Without it the connection would keep the iterator.
    statuses.stop?.();
  };
}

type HearClosed = (reason: unknown) => void;

/** The callbacks for the end of each connection. */
const waiting = new WeakMap<object, Set<HearClosed>>();
const closed = new WeakMap<object, { readonly reason: unknown }>();

/**
 * Calls back when a connection is closed, with the error if there is one. A listener on the promise of the connection
 * would live as long as the connection.
 * @returns a function that stops it.
 */
export function followClosed(connection: { closed(): Promise<unknown> }, hear: HearClosed): () => void {
  const end = closed.get(connection);
  const others = waiting.get(connection) ?? new Set();
  others.add(hear);
  if (end !== undefined) void Promise.resolve().then(() => others.delete(hear) && hear(end.reason));
  else if (!waiting.has(connection)) {
    const tell = (reason: unknown) => {
      closed.set(connection, { reason });
      for (const one of [...others]) if (others.delete(one)) one(reason);
    };
    void connection.closed().then(tell, tell);
  }
  waiting.set(connection, others);
  return () => others.delete(hear);
}
