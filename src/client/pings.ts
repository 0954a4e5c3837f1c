import { RefusedError } from '../common/contract/errors.ts';
import { ask, listen } from '../common/nats-libraries/guarded-callbacks.ts';
import { natsFaultOf } from '../common/nats-libraries/nats-errors.ts';
import { respond } from '../common/nats-libraries/sending.ts';
import { onAbort } from './abort.ts';
import type { Connection, Message } from './connection.ts';
import { ConnectionWatch, closedError } from './decisions/connection-watch.ts';
import type { CallOptions } from './options.ts';
import type { PingOutcome } from './outcomes.ts';

/*
 * Pings go from one client to another, on `<prefix>.ping.<name>`. No member takes part. The answer goes to a sibling of
 * that subject, not to an inbox. So one wildcard permits both, and no client needs to publish to the inbox of another.
 */

const TIMEOUT_MS = 1_000;
const NOTHING = new Uint8Array(0);

/** The subject of some pings, and the client that sends or answers them. */
export interface Pinged {
  readonly connection: Connection;
  readonly subject: string;
  /** See `Watched.hold`. */
  readonly hold: (end: (error: unknown) => void) => () => void;
}

/**
 * Sends a ping. See `PingMethods.ping`.
 * @param id a token that no other ping has.
 */
export function ping(pinged: Pinged, id: string, { signal, timeoutMs }: CallOptions): Promise<PingOutcome> {
  const { connection, subject } = pinged;
  const options = { timeout: timeoutMs ?? TIMEOUT_MS, noMux: true, reply: `${parentOf(subject)}${id}` };
  return whileOpen(pinged, signal, async () => {
    try {
      const { data } = await ask(connection, () => connection.request(subject, undefined, options));
      // A JetStream stream that captures the subject answers too, but with a payload.
      return data.length === 0 ? 'answered' : 'silent';
    } catch (error) {
      const refusal = refusalOf(error, subject);
      if (refusal !== undefined) throw refusal;
      return natsFaultOf(error) === 'no-responders' ? 'nobody' : 'silent';
    }
  });
}

/** Answers pings. See `PingMethods.answerPings`. */
export async function answerPings(pinged: Pinged, signal: AbortSignal | undefined): Promise<never> {
  const { connection, subject } = pinged;
  let subscription: { unsubscribe(): void } | undefined;
  const answer = (_: unknown, fail: (error: unknown) => void) => {
    const callback = (error: Error | null, message: Message) => {
      if (error !== null) fail(error);
      // Otherwise the sender could make this client publish anywhere, such as on the subject of a write.
      else if (message.reply?.startsWith(parentOf(subject))) respond(message, NOTHING);
    };
    subscription = listen(connection, subject, { callback }, fail);
  };
  try {
    return await whileOpen(pinged, signal, () => new Promise<never>(answer));
  } catch (error) {
    throw refusalOf(error, subject) ?? error;
  } finally {
    subscription?.unsubscribe();
  }
}

/** Runs a task, but rejects once the signal aborts, the connection closes, or the registers are disposed of. */
async function whileOpen<Result>(
  { connection, hold }: Pinged,
  signal: AbortSignal | undefined,
  task: () => Promise<Result>,
): Promise<Result> {
  signal?.throwIfAborted();
  const releases: (() => void)[] = [];
  try {
    return await new Promise<Result>((resolve, reject) => {
      releases.push(
        onAbort(signal, () => reject(signal?.reason)),
        ConnectionWatch.of(connection).follow({ onClosed: reject }),
        hold(reject),
      );
      task().then(resolve, reject);
    });
  } finally {
    for (const release of releases) release();
  }
}

/** Returns the error for a failure that another try cannot mend; undefined for any other. */
function refusalOf(error: unknown, subject: string): RefusedError | undefined {
  const fault = natsFaultOf(error);
  if (fault === 'closed') return closedError(error);
  if (fault !== 'permissions') return undefined;
  const sentence = `NATS does not permit this connection to send or answer pings. Permit its user both to publish and to subscribe to ${parentOf(subject)}*`;
  return new RefusedError(403, sentence, error);
}

/** Returns a subject without its last token, but with the dot before it. */
function parentOf(subject: string): string {
  return subject.slice(0, subject.lastIndexOf('.') + 1);
}
