import type { MsgRequest, StoredMsg } from 'nats';
import { JETSTREAM_CODES } from '../../contract/jetstream-codes.ts';
import { walk } from '../../stream/walk.ts';
import { apiErrorOf, type StreamContext } from './context.ts';

/** The number of messages in a batch. */
const BATCH_SIZE = 500;

/** Reads the messages of the stream of decisions by their sequences, which needs no consumer and no member. */
export class MessageReader {
  readonly #context: StreamContext;
  readonly #atOnce: number;
  /** The latest requests. A new one waits for the oldest of them. */
  readonly #requests: Promise<unknown>[] = [];

  /** @param atOnce the most requests in flight. */
  constructor(context: StreamContext, atOnce = BATCH_SIZE) {
    this.#context = context;
    this.#atOnce = atOnce;
  }

  /** Asks for each sequence by itself. */
  async *upTo(last: number): AsyncGenerator<readonly StoredMsg[]> {
    for (let from = 1; from <= last; from += BATCH_SIZE) {
      const sequences = Array.from({ length: Math.min(BATCH_SIZE, last + 1 - from) }, (_, index) => from + index);
      yield (await Promise.all(sequences.map((seq) => this.#get({ seq })))).flatMap((one) => one ?? []);
    }
  }

  /** Skips the sequences without a message. After retiring, those can be most of them. */
  async *betweenGaps(last: number): AsyncGenerator<readonly StoredMsg[]> {
    const nextFrom = async (seq: number) => {
      const request = { seq, next_by_subj: this.#context.subjects.decidedOf('>') };
      const message = await this.#get(request);
      return message && { message, sequence: message.seq };
    };
    for await (const found of walk(nextFrom, [{ from: 1, to: last }])) yield found.map(({ message }) => message);
  }

  /** Returns a message. Undefined if JetStream has none. */
  #get(request: MsgRequest): Promise<StoredMsg | undefined> {
    const { manager, stream } = this.#context;
    const oldest = this.#requests.length < this.#atOnce ? undefined : this.#requests.shift();
    const answer = Promise.resolve(oldest).then(() => manager.streams.getMessage(stream, request).catch(unlessAbsent));
    this.#requests.push(answer);
    return answer;
  }
}

function unlessAbsent(error: unknown): undefined {
  if (apiErrorOf(error)?.err_code !== JETSTREAM_CODES.messageNotFound) throw error;
}
