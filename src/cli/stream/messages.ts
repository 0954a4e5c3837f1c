import type { MsgRequest, StoredMsg } from 'nats';
import { JETSTREAM_CODES } from '../../common/contract/jetstream-codes.ts';
import { Window } from '../../common/timing/window.ts';
import { walk } from '../../node/stream/walk.ts';
import { apiErrorOf, type StreamContext } from './context.ts';
import { untilAnswered } from './patience.ts';

/** The number of messages in a batch. */
const BATCH_SIZE = 500;
/** The sizes of the messages are not known, so the requests in flight start few, and double while answers are quick. */
const AT_ONCE_INITIAL = 4;
const QUICK_MS = 1_000;

/** Reads the messages of the stream of decisions by their sequences, which needs no consumer and no member. */
export class MessageReader {
  readonly #context: StreamContext;
  readonly #window: Window;
  #inFlight = 0;
  /** Starts the requests that wait for room in the window. */
  readonly #waiting: (() => void)[] = [];
  #lastRepeat: Promise<unknown> = Promise.resolve();

  /** @param atOnce the most requests in flight. */
  constructor(context: StreamContext, atOnce = BATCH_SIZE) {
    this.#context = context;
    this.#window = new Window({ initial: AT_ONCE_INITIAL, max: atOnce });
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
      const request = { seq, next_by_subj: '>' };
      const message = await this.#get(request);
      return message && { message, sequence: message.seq };
    };
    for await (const found of walk(nextFrom, [{ from: 1, to: last }])) yield found.map(({ message }) => message);
  }

  /** Returns a message. Undefined if JetStream has none. */
  async #get(request: MsgRequest): Promise<StoredMsg | undefined> {
    const { manager, stream } = this.#context;
    const ask = () => manager.streams.getMessage(stream, request).catch(unlessAbsent);
    await new Promise<void>((start) => {
      this.#waiting.push(start);
      this.#startWaiting();
    });
    const [used, askedMs] = [this.#inFlight, performance.now()];
    // A request that fails for good keeps its room, so no further ones start.
    const message = await ask().catch(() => this.#repeat(ask));
    this.#window.note(used, performance.now() - askedMs, QUICK_MS);
    this.#inFlight -= 1;
    this.#startWaiting();
    return message;
  }

  /** Repeats failed requests one at a time, because all of them at once may be what the link could not carry. */
  #repeat<Answer>(ask: () => Promise<Answer>): Promise<Answer> {
    const answer = this.#lastRepeat.then(() => untilAnswered(ask));
    this.#lastRepeat = answer;
    return answer;
  }

  #startWaiting(): void {
    for (; this.#inFlight < this.#window.size && this.#waiting.length > 0; this.#inFlight += 1)
      this.#waiting.shift()?.();
  }
}

function unlessAbsent(error: unknown): undefined {
  if (apiErrorOf(error)?.err_code !== JETSTREAM_CODES.messageNotFound) throw error;
}
