import type { Connection } from '../../client/connection.ts';
import { type Attempt, notStarted } from '../../client/requests/attempt.ts';
import type { Requester } from '../../client/requests/requester.ts';
import { OP_ID_HEADER } from '../../common/contract/headers.ts';
import { FaultyRequester } from '../faults.ts';

/** The write at which a process dies. */
export interface FatalWrite {
  /** 1 for its first write. A write that is repeated counts once. */
  readonly number: number;
  /** Whether the members carry it out. The process never hears of that. */
  readonly takesEffect: boolean;
}

const NOT_SENT = notStarted(503, 'The process was killed.', false);

/** Sends the requests of a process up to its fatal write. */
export class DyingRequester extends FaultyRequester {
  readonly #fatal: FatalWrite;
  readonly #die: (sent: Promise<unknown>) => void;
  /** The latest attempt of each write that was sent. */
  readonly #writes = new Map<string, Promise<Attempt>>();
  #isDead = false;

  /** @param die is called at the fatal write, with a promise of the answers to all writes that were sent. */
  constructor(
    connection: Connection,
    untilReady: () => Promise<unknown>,
    fatal: FatalWrite,
    die: (sent: Promise<unknown>) => void,
  ) {
    super(connection, untilReady);
    this.#fatal = fatal;
    this.#die = die;
  }

  override attempt(...request: Parameters<Requester['attempt']>): Promise<Attempt> {
    if (this.#isDead) return Promise.resolve(NOT_SENT);
    const [subject, , { headers }] = request;
    const opId = headers?.get(OP_ID_HEADER);
    if (!opId) return super.attempt(...request);
    const write = `${subject} ${opId}`;
    this.#isDead = !this.#writes.has(write) && this.#writes.size + 1 === this.#fatal.number;
    const attempt = this.#isDead && !this.#fatal.takesEffect ? Promise.resolve(NOT_SENT) : super.attempt(...request);
    this.#writes.set(write, attempt);
    if (this.#isDead) this.#die(Promise.all(this.#writes.values()));
    return attempt;
  }
}
