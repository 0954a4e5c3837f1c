import { randomUUID } from 'node:crypto';
import type { Connection } from '../client/connection.ts';
import { type Attempt, inDoubt, notStarted } from '../client/requests/attempt.ts';
import type { Requester } from '../client/requests/requester.ts';
import { BadInputError } from '../common/contract/errors.ts';
import { matcherOf, problemWithPattern } from '../common/contract/patterns.ts';
import { subjectsOf } from '../common/contract/subjects.ts';
import { PatientRequester } from './patient-requester.ts';
import { Deadlines } from './time/deadlines.ts';

/** How a write fails. `pattern` limits the fault to matching registers, as in `watch`. */
export type WriteFault =
  | { readonly outcome: 'unknown'; readonly takesEffect: boolean; readonly pattern?: string | undefined }
  | { readonly outcome: 'refused'; readonly pattern?: string | undefined };

// The client retries neither of them, so its caller gets the error at once.
const UNKNOWN = inDoubt('The test asked for this with failNextWrite.', false);
const REFUSED = notStarted(429, 'The test asked for this with failNextWrite.', false);

const SUBJECTS = subjectsOf();

/** Sends the requests of a client, and fails those writes for which a test has planned a fault. */
export class FaultyRequester extends PatientRequester {
  /** Test registers have a cluster of their own, so the writes of an earlier test say nothing about theirs. */
  override readonly realm = randomUUID();
  /** A needless repeat would take the fault that a test has planned for another write. */
  override readonly losesNothing = true;
  readonly #deadlines = new Deadlines();
  readonly #untilReady: () => Promise<unknown>;
  readonly #planned: { readonly fault: WriteFault; readonly matches: (name: string) => boolean }[] = [];

  /** @param untilReady resolves once the members can take a request. */
  constructor(connection: Connection, untilReady: () => Promise<unknown>) {
    super(connection);
    this.#untilReady = untilReady;
  }

  /** Notes whether the test has taken the majority away. */
  setMajority(isThere: boolean): void {
    this.hasMajority = isThere;
    if (isThere) this.#deadlines.stop();
    else this.#deadlines.start();
  }

  /** @throws BadInputError for an invalid fault. */
  plan(fault: WriteFault): void {
    const isValid =
      fault?.outcome === 'refused' || (fault?.outcome === 'unknown' && typeof fault.takesEffect === 'boolean');
    if (!isValid) {
      throw new BadInputError(
        "A fault is { outcome: 'refused' }, or { outcome: 'unknown' } with takesEffect set to true or false.",
      );
    }
    const { pattern = '>' } = fault;
    const problem = problemWithPattern(pattern);
    if (problem !== undefined) throw new BadInputError(problem);
    this.#planned.push({ fault: { ...fault }, matches: matcherOf(pattern) });
  }

  override attempt(...request: Parameters<Requester['attempt']>): Promise<Attempt> {
    const [subject, , { cancelToken }] = request;
    const fault = this.#takeFault(subject);
    const attempt = this.#attempt(request, fault);
    // A planned refusal comes at once, and must not turn into an unknown outcome.
    if (cancelToken === undefined || fault?.outcome === 'refused') return attempt;
    return this.#deadlines.limit(attempt, cancelToken.deadlineMs);
  }

  async #attempt(request: Parameters<Requester['attempt']>, fault: WriteFault | undefined): Promise<Attempt> {
    await this.#untilReady();
    if (fault === undefined) return await super.attempt(...request);
    if (fault.outcome === 'refused') return REFUSED;
    if (!fault.takesEffect) return UNKNOWN;
    const [subject, payload, options] = request;
    // A late answer would reach the caller without the fault.
    const attempt = await super.attempt(subject, payload, { ...options, cancelToken: undefined });
    if (attempt.type === 'answered') return UNKNOWN;
    // It has not taken effect yet, so the fault waits for the next attempt on this register.
    const name = SUBJECTS.nameIn(subject);
    if (attempt.type !== 'aborted' && attempt.failure.isTransient)
      this.#planned.unshift({ fault, matches: matcherOf(name) });
    return attempt;
  }

  #takeFault(subject: string): WriteFault | undefined {
    if (!subject.startsWith(SUBJECTS.writeOf(''))) return undefined;
    const index = this.#planned.findIndex(({ matches }) => matches(SUBJECTS.nameIn(subject)));
    return index === -1 ? undefined : this.#planned.splice(index, 1)[0]?.fault;
  }
}
