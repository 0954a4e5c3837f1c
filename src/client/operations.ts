import { AnswerTooLargeError, RefusedError, UnavailableError, UnknownOutcomeError } from '../contract/errors.ts';
import type { FrameEntry } from '../contract/frame.ts';
import { OP_ID_HEADER, readyHeaders } from '../contract/headers.ts';
import { isWithin, literalIn, RecentNames } from '../contract/names.ts';
import type { Subjects } from '../contract/subjects.ts';
import { untilAborted } from './abort.ts';
import type { DecidedCache } from './decisions/mirror.ts';
import type { CallOptions } from './options.ts';
import type { Answer } from './requests/attempt.ts';
import { Outbox } from './requests/outbox.ts';
import type { Requester } from './requests/requester.ts';
import { settle } from './requests/settle.ts';

const NOTHING = new Uint8Array(0);

interface ClientOperationsOptions {
  readonly requester: Requester;
  readonly subjects: Subjects;
  readonly timeoutMs: number;
  readonly tryTimeoutMs: number;
  readonly scopeOf: (name: string) => string | undefined;
  /** Undefined if nothing is cached. */
  readonly cache: DecidedCache | undefined;
}

/** The number of names that a list remembers at least, to leave out duplicates. */
const REMEMBERED_NAMES = 100_000;

/** A page of a list, as the service sends it: see `docs/SERVICE.md`. */
interface ListReply {
  readonly registers: readonly { readonly register: string }[];
  readonly after?: string;
}

/** Runs operations whose names, values and ids have been checked. */
export class ClientOperations {
  readonly #options: ClientOperationsOptions;
  readonly #writes: Outbox;
  readonly #reads: Outbox;

  constructor(options: ClientOperationsOptions) {
    const { subjects, requester } = options;
    this.#options = options;
    this.#writes = new Outbox({
      ...options,
      subjectOf: subjects.batchWriteOf,
      sendAlone: ({ name, opId, value }, timeoutMs) => {
        // The id is printable, so it contains no line break.
        const headers = readyHeaders(`${OP_ID_HEADER}: ${opId}\r\n`);
        return requester.attempt(subjects.writeOf(name), value, { timeoutMs, headers });
      },
    });
    this.#reads = new Outbox({
      ...options,
      subjectOf: subjects.batchReadOf,
      sendAlone: ({ name }, timeoutMs) => requester.attempt(subjects.readOf(name), NOTHING, { timeoutMs }),
    });
  }

  /** Returns the same operations with another cache. */
  withCache(cache: DecidedCache): ClientOperations {
    return new ClientOperations({ ...this.#options, cache });
  }

  /**
   * Writes a register.
   * @throws the errors of `Registers.write` that can occur once something may have been sent.
   */
  async write(entry: FrameEntry, { signal, timeoutMs = this.#options.timeoutMs }: CallOptions): Promise<Answer> {
    const { name, opId, value } = entry;
    const answer = await settle((time) => this.#writes.attempt(entry, time, signal), {
      timeoutMs,
      tryTimeoutMs: this.#options.tryTimeoutMs,
      signal,
      hasEffects: true,
      notStarted: `Register ${name} was not written`,
      inDoubt: (reason, cause) => unknownOutcome(name, opId, reason, cause),
    });
    const isWon = answer.outcome === 'won';
    this.#options.cache?.keep(name, isWon ? { ...answer, tooLarge: undefined } : answer, isWon ? value : answer.bytes);
    return answer;
  }

  /**
   * Reads a register.
   * @throws the errors of `Registers.read` that can occur once something may have been sent.
   */
  async read(name: string, { signal, timeoutMs = this.#options.timeoutMs }: CallOptions): Promise<Answer> {
    signal?.throwIfAborted();
    const known = this.#options.cache?.get(name);
    if (known !== undefined) return known;
    const entry = { name, opId: '', value: NOTHING };
    const answer = await settle((time) => this.#reads.attempt(entry, time, signal), {
      timeoutMs,
      tryTimeoutMs: this.#options.tryTimeoutMs,
      signal,
      hasEffects: false,
      notStarted: `Register ${name} was not read`,
      inDoubt: (reason, cause) =>
        new UnavailableError(`Register ${name} could not be read: ${reason} Reading again is safe.`, cause),
    });
    this.#options.cache?.keep(name, answer);
    return answer;
  }

  /** Lists the names of decided registers. Starts over if the member that has the next page is gone. */
  async *list(pattern: string, options: CallOptions): AsyncGenerator<string, void> {
    const scopes = scopesOf(pattern, this.#options.scopeOf);
    const ask = async (after?: string): Promise<ListReply> => {
      for (;;) {
        try {
          const { bytes } = await this.#page(pattern, after, scopes[0], options);
          return JSON.parse(new TextDecoder().decode(bytes));
        } catch (error) {
          if (!isRefused(error, 403) || scopes.length === 1) throw error;
          scopes.shift();
        }
      }
    };
    const begin = (after?: string) => {
      const page = ask(after);
      // The caller may leave the loop before it reads the page.
      page.catch(() => undefined);
      return page;
    };
    const seen = new RecentNames(REMEMBERED_NAMES);
    for (let coming: Promise<ListReply> | undefined = begin(); coming !== undefined; ) {
      try {
        const { registers, after }: ListReply = await coming;
        coming = after === undefined ? undefined : begin(after);
        yield* registers.map(({ register }) => register).filter((name) => seen.add(name));
      } catch (error) {
        if (isRefused(error, 400)) throw earlierRelease(error);
        if (!isRefused(error, 410)) throw error;
        coming = begin();
      }
    }
  }

  /**
   * Requests a page of a list.
   * @param scope the scope in the subject. Undefined for all registers.
   * @throws the errors of `Registers.list` that can occur once something may have been sent.
   */
  async #page(
    list: string,
    after: string | undefined,
    scope: string | undefined,
    options: CallOptions,
  ): Promise<Answer> {
    const { subjects, requester } = this.#options;
    const { signal, timeoutMs = this.#options.timeoutMs } = options;
    signal?.throwIfAborted();
    const subject = scope === undefined ? subjects.read : subjects.batchReadOf(scope);
    const payload = new TextEncoder().encode(JSON.stringify({ list, after }));
    const ask = (tryMs: number) => requester.attempt(subject, payload, { timeoutMs: tryMs });
    return await settle(({ tryMs }) => (signal === undefined ? ask(tryMs) : untilAborted(signal, ask(tryMs))), {
      timeoutMs,
      // The first page waits for a majority of the members.
      tryTimeoutMs: timeoutMs / 2,
      signal,
      hasEffects: false,
      notStarted: `The registers ${list} were not listed`,
      inDoubt: (reason, cause) =>
        new UnavailableError(`The registers ${list} could not be listed: ${reason} Listing again is safe.`, cause),
    });
  }
}

/**
 * Returns the value in an answer.
 * @throws AnswerTooLargeError if the value is larger than NATS carries.
 */
export function bytesTold(name: string, { outcome, winner, bytes, tooLarge }: Answer): Uint8Array {
  // A copy, because the reply may hold the values of many registers and would stay in memory.
  if (tooLarge === undefined) return new Uint8Array(bytes);
  const isLost = outcome === 'lost';
  const what = isLost ? `Register ${name} was not written: it already has a value` : `Register ${name} has a value`;
  const why = `${what}, which is too large for a reply. ${tooLarge}`;
  throw new AnswerTooLargeError(isLost ? 'lost' : 'decided', winner, why.trim());
}

function unknownOutcome(name: string, opId: string, reason: string, cause: unknown): UnknownOutcomeError {
  return new UnknownOutcomeError(
    opId,
    `The outcome of the write of register ${name} is unknown: ${reason} It may or may not take effect. Write the same value again with { opId: ${JSON.stringify(opId)} } to settle it.`,
    cause,
  );
}

/**
 * Returns the scopes to ask in, in this order: the next one is for the case that NATS does not permit the one before.
 * Undefined stands for all registers.
 */
function scopesOf(pattern: string, scopeOf: (name: string) => string | undefined): (string | undefined)[] {
  const literal = literalIn(pattern);
  const scope = literal === undefined ? undefined : scopeOf(literal);
  return scope === undefined || scope === literal || !isWithin(scope, pattern) ? [literal] : [scope, literal];
}

function isRefused(error: unknown, status: number): boolean {
  return RefusedError.is(error) && error.status === status;
}

/** Explains a 400. The request of the library is well-formed, so the member is too old to know lists. */
function earlierRelease(cause: unknown): RefusedError {
  const what =
    'The registers were not listed: a member runs an earlier release of stele, which has no lists. Upgrade it.';
  return new RefusedError(503, what, cause);
}
