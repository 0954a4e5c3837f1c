import { AnswerTooLargeError, RefusedError, RetiredError, UnavailableError } from '../common/contract/errors.ts';
import type { FrameEntry } from '../common/contract/frame.ts';
import { OP_ID_HEADER, readyHeaders } from '../common/contract/headers.ts';
import type { Retirements } from '../common/contract/retirement.ts';
import { markAt } from '../common/contract/retirement.ts';
import type { Subjects } from '../common/contract/subjects.ts';
import type { DecidedCache } from './decisions/mirror.ts';
import { listNames } from './lists/names.ts';
import type { CallOptions, ListOptions, WriteOptions } from './options.ts';
import type { RetireOutcome, RetirePreview } from './outcomes.ts';
import type { Answer } from './requests/attempt.ts';
import { Outbox } from './requests/outbox.ts';
import type { Requester } from './requests/requester.ts';
import { settle } from './requests/settle.ts';
import { settleWrite } from './requests/settle-write.ts';
import { previewOf } from './retiring/preview.ts';
import { assertNoRandomIds } from './retiring/random-ids.ts';
import { assertMissesNoKeys } from './retiring/recipe-keys.ts';
import { askOutlook, requestRetirement } from './retiring/request.ts';
import type { AskedRule } from './retiring/rule.ts';

/** The reason that a member gives may end with this advice already. */
const READ_AGAIN = ' Reading again is safe.';

const NOTHING = new Uint8Array(0);

interface ClientOperationsOptions {
  readonly requester: Requester;
  readonly subjects: Subjects;
  readonly timeoutMs: number;
  readonly tryTimeoutMs: number;
  /** False if the caller has chosen the time for an attempt. */
  readonly mayRepeatSooner: boolean;
  readonly scopeOf: (name: string) => string | undefined;
  /** Undefined if nothing is cached. */
  readonly cache: DecidedCache | undefined;
  /** The rules that this client and its mirrors have asked for. No cache answers for the names that they cover. */
  readonly retired: Retirements;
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
      hasEffects: true,
      subjectOf: subjects.batchWriteOf,
      sendAlone: ({ name, opId, value }, { timeoutMs, cancelToken, isRepeat, tracker }) => {
        // The id is printable, so it contains no line break.
        const headers = readyHeaders(`${OP_ID_HEADER}: ${opId}\r\n`);
        return requester.attempt(subjects.writeOf(name), value, {
          timeoutMs,
          cancelToken,
          isRepeat,
          tracker,
          headers,
        });
      },
    });
    this.#reads = new Outbox({
      ...options,
      hasEffects: false,
      subjectOf: subjects.batchReadOf,
      sendAlone: ({ name }, request) => requester.attempt(subjects.readOf(name), NOTHING, request),
    });
  }

  /** Returns the same operations with another cache. */
  withCache(cache: DecidedCache): ClientOperations {
    return new ClientOperations({ ...this.#options, cache });
  }

  /**
   * Writes a register. It is not `async`, so that a write in flight keeps one suspended function fewer.
   * @throws the errors of `Registers.write` that can occur once something may have been sent.
   */
  write(entry: FrameEntry, { signal, timeoutMs = this.#options.timeoutMs, opId }: WriteOptions): Promise<Answer> {
    const { name, value } = entry;
    const { cache } = this.#options;
    const settled = settleWrite(entry, (time) => this.#writes.attempt(entry, time, signal), {
      timeoutMs,
      tryTimeoutMs: this.#options.tryTimeoutMs,
      signal,
      onTimeUp: this.#writes.onTimeUp,
      hasOwnId: opId !== undefined,
      realm: this.#options.requester.realm,
      retired: () => this.#onRetired(name),
    });
    if (cache === undefined) return settled;
    return settled.then((answer) => {
      const isWon = answer.outcome === 'won';
      cache.keep(name, isWon ? { ...answer, tooLarge: undefined } : answer, isWon ? value : answer.bytes);
      return answer;
    });
  }

  /**
   * Reads a register.
   * @throws the errors of `Registers.read` that can occur once something may have been sent.
   */
  async read(name: string, { signal, timeoutMs = this.#options.timeoutMs }: CallOptions): Promise<Answer> {
    signal?.throwIfAborted();
    const known = this.#options.cache?.get(name);
    if (known !== undefined && !this.#options.retired.covers(name)) return known;
    const entry = { name, opId: '', value: NOTHING };
    const answer = await settle((time) => this.#reads.attempt(entry, time, signal), {
      timeoutMs,
      tryTimeoutMs: this.#options.tryTimeoutMs,
      signal,
      hasEffects: false,
      notStarted: `Register ${name} was not read`,
      inDoubt: (reason, cause) =>
        new UnavailableError(
          `Register ${name} could not be read: ${reason.replace(READ_AGAIN, '')}${READ_AGAIN}`,
          cause,
        ),
      retired: () => this.#onRetired(name),
    });
    this.#options.cache?.keep(name, answer);
    return answer;
  }

  /** See `listNames`. */
  list(pattern: string, options: ListOptions): AsyncGenerator<string, void> {
    return listNames(this.#options, pattern, options);
  }

  /** See `assertMissesNoKeys`, `assertNoRandomIds` and `requestRetirement`. */
  async retire(asked: AskedRule, call: CallOptions): Promise<RetireOutcome> {
    const { signal, timeoutMs = this.#options.timeoutMs } = call;
    await this.#assertMissesNoKeys(asked, call).catch(refuseUnchecked);
    await assertNoRandomIds(asked.rule, {
      read: (name) => this.read(name, call),
      list: (pattern, range) => this.list(pattern, { ...call, ...range }),
    }).catch(refuseUnchecked);
    // If the request fails, this only makes some reads ask the members.
    this.#options.retired.apply([markAt(asked.rule, Date.now())]);
    return await requestRetirement({ ...this.#options, timeoutMs, signal }, asked);
  }

  /** See `previewOf`. */
  async preview(asked: AskedRule, call: CallOptions): Promise<RetirePreview> {
    const { signal, timeoutMs = this.#options.timeoutMs } = call;
    await this.#assertMissesNoKeys(asked, call);
    const outlook = await askOutlook({ ...this.#options, timeoutMs, signal }, asked);
    return await previewOf(asked.rule, outlook, (pattern) => this.list(pattern, call));
  }

  #assertMissesNoKeys({ rule }: AskedRule, call: CallOptions): Promise<void> {
    return assertMissesNoKeys(rule, async (name) => {
      const answer = await this.read(name, call);
      return answer.outcome === 'empty' ? undefined : answer;
    });
  }

  #onRetired(name: string): RetiredError {
    this.#options.cache?.forget(name);
    return new RetiredError(name);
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

/** A check without an answer has started nothing, which callers of `retire` know as a refusal. */
function refuseUnchecked(error: unknown): never {
  if (!UnavailableError.is(error)) throw error;
  throw new RefusedError(503, `Nothing was retired: the rule could not be checked. ${error.message}`, error, true);
}
