import type { IdempotentRun } from '../idempotent/options.ts';
import type { Attempt } from './attempt.ts';
import type { Body } from './bodies.ts';
import type { Answer, HeaderPairs } from './responses.ts';
import type { IsAnswer } from './thrown.ts';

/** One request, as the adapter of a framework presents it. */
export interface Exchange<Args extends unknown[]> {
  /** The objects by which another idempotency middleware recognizes this request. */
  readonly identities: readonly object[];
  readonly method: string;
  /** A whole URL, or its path and query. */
  readonly url: string;
  /** The header `Idempotency-Key`. */
  readonly keyHeader: string | undefined;
  /** The names and values of the headers as they were sent, if the server tells them. */
  readonly rawHeaders?: readonly string[] | undefined;
  /** Returns the headers that earlier middleware has set for the response. They are never stored. */
  presetHeaders(): HeaderPairs;
  /** Returns whether other middleware has answered the client. */
  isAnswered(): boolean;
  /** Returns the arguments for a function of the options. */
  args(): Args;
  /** Reads a body that nobody has read, and leaves it readable. @throws BodyTooLarge, Abandoned */
  buffer(bytesMax: number): Promise<void>;
  /** Returns the body, after `buffer`. */
  body(): Body | Promise<Body>;
  /** Lets go of a body that `buffer` has kept from earlier listeners. */
  resume?(): void;
  /** Runs the handler, and returns its own response without sending it. */
  run(run: IdempotentRun, attempt: Attempt, isAnswer: IsAnswer): Promise<Answer>;
}
