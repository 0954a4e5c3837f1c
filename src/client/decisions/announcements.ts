import { RefusedError } from '../../common/contract/errors.ts';
import { BALLOT_HEADER, OP_ID_HEADER } from '../../common/contract/headers.ts';
import { parseSequenceHeader, SEQUENCE_HEADER, type SequenceHeader } from '../../common/contract/sequence-header.ts';
import { listen } from '../../common/nats-libraries/guarded-callbacks.ts';
import { natsFaultOf } from '../../common/nats-libraries/nats-errors.ts';
import type { Connection, Message } from '../connection.ts';
import type { Decided } from '../outcomes.ts';
import { closedError } from './connection-watch.ts';

/** Says where the members announce some decisions, and how to read them. */
export interface Watched {
  /** The subject of the decisions, with the wildcards of the pattern. */
  readonly subject: string;
  readonly nameIn: (subject: string) => string;
  readonly decode: (bytes: Uint8Array) => unknown;
  /**
   * Registers a function that ends the watch or the wait when the registers are disposed of.
   * @returns a function that removes it.
   */
  readonly hold: (end: (error: unknown) => void) => () => void;
}

/** Reads a published decision. */
export function decidedIn(message: Message, nameIn: Watched['nameIn'], decode: Watched['decode']): Decided | undefined {
  const { subject, data } = message;
  const headers = headersIn(message);
  const ballot = headers?.get(BALLOT_HEADER) ?? '';
  // Members always send a ballot, so this message is not from one.
  if (ballot === '') return undefined;
  const bytes = new Uint8Array(data);
  return { name: nameIn(subject), value: decode(bytes), bytes, ballot, winner: headers?.get(OP_ID_HEADER) ?? '' };
}

/** Reads the sequence header of an announcement. Members that fill the stream send none. */
export function sequenceHeaderIn(message: Message): SequenceHeader | undefined {
  return parseSequenceHeader(headersIn(message)?.get(SEQUENCE_HEADER) ?? '');
}

/** Returns the headers of a message. The NATS library parses them on access, and throws if they are malformed. */
function headersIn(message: Message): Message['headers'] {
  try {
    return message.headers;
  } catch {
    return undefined;
  }
}

/**
 * Subscribes, with separate callbacks for messages and for the end.
 * @throws RefusedError if the connection is closed.
 */
export function subscribe(
  connection: Connection,
  subject: string,
  hear: { onMessage(message: Message): void; onRefused(error: unknown): void },
): { unsubscribe(): void } {
  try {
    const callback = (error: Error | null, message: Message) =>
      error === null ? hear.onMessage(message) : hear.onRefused(refusalOf(error));
    const subscription = listen(connection, subject, { callback }, hear.onRefused);
    // A program may pass a function that takes only the subject. Then the subscription that it returns has the
    // messages.
    if (connection.status === undefined && Symbol.asyncIterator in subscription) {
      void hearEach(subscription as unknown as AsyncIterable<Message>, hear.onMessage);
    }
    return subscription;
  } catch (error) {
    throw natsFaultOf(error) === 'closed' ? closedError(error) : error;
  }
}

async function hearEach(messages: AsyncIterable<Message>, onMessage: (message: Message) => void): Promise<void> {
  try {
    for await (const message of messages) onMessage(message);
  } catch {
    // The callback was accepted, and gets the messages.
  }
}

function refusalOf(error: Error): unknown {
  if (natsFaultOf(error) !== 'permissions') return error;
  return new RefusedError(403, 'NATS does not permit this connection to subscribe to these decisions.', error);
}
