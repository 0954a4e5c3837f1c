import { randomUUID } from 'node:crypto';
import type { Msg, NatsConnection } from 'nats';
import type { StreamAddress } from '../../common/contract/decisions-stream.ts';
import { jsonIn } from '../../common/contract/json-bytes.ts';
import type { Subjects } from '../../common/contract/subjects.ts';
import { ask } from '../../common/nats-libraries/guarded-callbacks.ts';
import { natsFaultOf } from '../../common/nats-libraries/nats-errors.ts';
import type { MemberId } from '../../protocol/ballot.ts';
import { hasNoResponders, SharedInbox } from './shared-inbox.ts';

const ANSWER_TIMEOUT_MS = 5_000;

export interface StreamApiOptions {
  readonly connection: NatsConnection;
  readonly subjects: Subjects;
  readonly address: StreamAddress;
  readonly member: MemberId;
  readonly onFailure: (subject: string, error: unknown) => void;
}

/** The part of an answer of JetStream that reports a refusal. */
export interface Refusable {
  readonly error?: { readonly err_code: number; readonly description: string };
}

/** Nothing answers for the stream where the member asks. */
export class OutOfReachError extends Error {}

/** Sends a member's requests to JetStream. The library would listen for answers on `_INBOX.>`, which members may not. */
export class StreamApi {
  /** The name of the stream of decisions. */
  readonly name: string;
  readonly #options: StreamApiOptions;
  readonly #inbox: SharedInbox;

  constructor(options: StreamApiOptions) {
    this.name = options.address.name;
    this.#options = options;
    const { connection, subjects, member, onFailure } = options;
    // The further token keeps these subjects apart from those between members.
    const subjectOf = (token: string) => subjects.answerTo(member, `batch.${token}`);
    this.#inbox = new SharedInbox(connection, subjectOf, (error) => onFailure(subjectOf('>'), error));
  }

  /**
   * Sends a request, such as `STREAM.INFO.register_decided`.
   * @throws an error that names the permission if there is no answer, because a denied request just times out.
   */
  async ask(verb: string, body?: object, { timeoutMs = ANSWER_TIMEOUT_MS } = {}): Promise<Msg> {
    const { connection, subjects, address, member, onFailure } = this.#options;
    const subject = `${address.api}.${verb}`;
    const options = { timeout: timeoutMs, noMux: true, reply: subjects.answerTo(member, randomUUID()) };
    try {
      const request = () => connection.request(subject, body && JSON.stringify(body), options);
      return await ask(connection, request, (error) => onFailure(subject, error));
    } catch (error) {
      if (natsFaultOf(error) !== 'timeout') throw error;
      throw new Error(`JetStream gave no answer. ${this.permit(verb)}`, { cause: error });
    }
  }

  /**
   * Like `ask`, for the requests that are sent by the hundred: they share one subscription. Its errors are sentences, and
   * not those of NATS.
   * @param permission the subject to name if there is no answer, where that is wider than the request's.
   */
  async askInBatch(verb: string, body?: object, permission = verb): Promise<Msg> {
    const answer = await this.#inbox.request(
      `${this.#options.address.api}.${verb}`,
      body === undefined ? '' : JSON.stringify(body),
      ANSWER_TIMEOUT_MS,
    );
    if (answer === undefined) throw new Error(`JetStream gave no answer. ${this.permit(permission)}`);
    if (hasNoResponders(answer)) throw new OutOfReachError(`The stream ${this.name} is out of reach.`);
    return answer;
  }

  /** Like `ask`, for the requests that JetStream answers in JSON. */
  async call<Answer>(...request: Parameters<StreamApi['ask']>): Promise<Answer & Refusable> {
    return Object(jsonIn((await this.ask(...request)).data));
  }

  /** Returns the sentence that asks for the permission to send a request. */
  permit(verb: string): string {
    return `If NATS restricts the members, permit them to publish to ${this.#options.address.api}.${verb}.`;
  }
}
