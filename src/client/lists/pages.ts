import { RefusedError, UnavailableError } from '../../common/contract/errors.ts';
import { isWithin } from '../../common/contract/names.ts';
import { literalIn } from '../../common/contract/patterns.ts';
import type { Subjects } from '../../common/contract/subjects.ts';
import { natsFaultOf } from '../../common/nats-libraries/nats-errors.ts';
import { untilAborted } from '../abort.ts';
import type { CallOptions } from '../options.ts';
import type { TryTime } from '../requests/attempt.ts';
import type { Requester } from '../requests/requester.ts';
import { settle } from '../requests/settle.ts';

export interface PagesOptions {
  readonly requester: Requester;
  readonly subjects: Subjects;
  readonly timeoutMs: number;
  readonly tryTimeoutMs: number;
  readonly scopeOf: (name: string) => string | undefined;
}

/** A page of a list. `after` asks for the next one, and is undefined at the end. */
export interface Page {
  readonly names: readonly string[];
  readonly after: string | undefined;
}

/** A page as the service sends it: see `docs/SERVICE.md`. */
interface ListReply {
  readonly registers: readonly { readonly register: string }[];
  readonly after?: string;
}

/** Requests the pages of one list. */
export class Pages {
  readonly #options: PagesOptions;
  readonly #pattern: string;
  readonly #call: CallOptions;
  /** The scopes to ask in: each next one if NATS does not permit the one before. Undefined stands for all registers. */
  readonly #scopes: (string | undefined)[];

  constructor(options: PagesOptions, pattern: string, call: CallOptions) {
    this.#options = options;
    this.#pattern = pattern;
    this.#call = call;
    const literal = literalIn(pattern);
    const scope = literal === undefined ? undefined : options.scopeOf(literal);
    this.#scopes = scope === undefined || scope === literal || !isWithin(scope, pattern) ? [literal] : [scope, literal];
  }

  /**
   * Requests a page.
   * @throws the errors of `Registers.list` that can occur once something may have been sent.
   */
  async get(after: string | undefined, limit?: number): Promise<Page> {
    const { subjects, requester, tryTimeoutMs } = this.#options;
    const { signal, timeoutMs = this.#options.timeoutMs } = this.#call;
    signal?.throwIfAborted();
    const [list, [scope]] = [this.#pattern, this.#scopes];
    const subject = scope === undefined ? subjects.read : subjects.batchReadOf(scope);
    const payload = new TextEncoder().encode(JSON.stringify({ list, after, limit }));
    const ask = ({ tryMs, cancelToken }: TryTime) =>
      requester.attempt(subject, payload, { timeoutMs: tryMs, cancelToken });
    try {
      const { bytes } = await settle((time) => (signal === undefined ? ask(time) : untilAborted(signal, ask(time))), {
        timeoutMs,
        tryTimeoutMs,
        signal,
        hasEffects: false,
        notStarted: `The registers ${list} were not listed`,
        inDoubt: (reason, cause) =>
          new UnavailableError(`The registers ${list} could not be listed: ${reason} Listing again is safe.`, cause),
      });
      const reply: ListReply = JSON.parse(new TextDecoder().decode(bytes));
      return { names: reply.registers.map(({ register }) => register), after: reply.after };
    } catch (error) {
      if (scope === undefined && isUnanswered(error)) throw withHintAtGroups(error);
      if (!RefusedError.is(error) || error.status !== 403 || this.#scopes.length === 1) throw error;
      this.#scopes.shift();
      return await this.get(after, limit);
    }
  }
}

function isUnanswered(error: unknown): error is RefusedError {
  return RefusedError.is(error) && natsFaultOf(error.cause) === 'no-responders';
}

/** NATS finds the group of a request by the first token of its scope, so a list without a scope reaches none. */
function withHintAtGroups({ status, message, cause, isRetryable }: RefusedError): RefusedError {
  const hint = 'Behind groups, a pattern needs a first token that is no wildcard: list each one, or export each group.';
  return new RefusedError(status, `${message} ${hint}`, cause, isRetryable);
}
