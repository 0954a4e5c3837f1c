import type { Connection } from '../../client/connection.ts';
import type { RegisterClient } from '../../client/registers.ts';
import { BadInputError } from '../../common/contract/errors.ts';
import type { FatalWrite } from './dying-requester.ts';
import { Gate } from './gate.ts';

export interface SpawnOptions {
  /** Kills the process at one of its writes. Those before it are carried out. */
  readonly killAtWrite?: FatalWrite | undefined;
}

/** How the function of a `TestProcess` ended. */
export type ProcessOutcome<Result> =
  { readonly outcome: 'returned'; readonly result: Result } | { readonly outcome: 'killed' };

/** An instance of a service inside a test. It lives until it is killed, or its test registers are disposed of. */
export interface TestProcess<Result = unknown> {
  /** Settles when its function returns or throws, or when it is killed, whichever is first. */
  readonly done: Promise<ProcessOutcome<Result>>;
  /**
   * Acts like `kill -9`: its connection closes, it sends nothing more, and none of its calls returns or throws. Its own
   * timers still fire, and so can a recipe's `signal`.
   */
  kill(): Promise<void>;
}

/** A connection that one process has for itself. */
export interface OwnConnection {
  readonly connection: Connection;
  /** Sends nothing more from the moment of the call. */
  close(): Promise<void>;
}

interface ProcessParts<Result> {
  readonly connect: () => Promise<OwnConnection>;
  /** @param die kills the process, and closes its connection once a promise has resolved. */
  readonly createClient: (connection: Connection, die: (sent: Promise<unknown>) => void) => RegisterClient;
  readonly main: (registers: RegisterClient) => Result | Promise<Result>;
}

export class SpawnedProcess<Result> implements TestProcess<Result> {
  readonly done: Promise<ProcessOutcome<Result>>;
  readonly #gate = new Gate();
  readonly #connecting: Promise<OwnConnection>;
  #own: OwnConnection | undefined;
  #onKilled: () => void = () => undefined;

  constructor(parts: ProcessParts<Result>) {
    this.#connecting = parts.connect();
    this.done = new Promise((resolve, reject) => {
      this.#onKilled = () => resolve({ outcome: 'killed' });
      this.#run(parts).then(
        (result) => this.#gate.isShut || resolve({ outcome: 'returned', result: result as Result }),
        (error: unknown) => this.#gate.isShut || reject(error),
      );
    });
  }

  readonly kill = async (): Promise<void> => {
    this.#gate.shut();
    const own = this.#own ?? (await this.#connecting.catch(() => undefined));
    await own?.close();
    this.#onKilled();
  };

  /** Kills the process, and lets its calls fail, because its test is over. */
  async end(): Promise<void> {
    await this.kill();
    this.#gate.release();
  }

  async #run({ createClient, main }: ProcessParts<Result>): Promise<Result | undefined> {
    this.#own = await this.#connecting;
    if (this.#gate.isShut) return undefined;
    const die = (sent: Promise<unknown>) => {
      this.#gate.shut();
      void sent.then(this.kill);
    };
    return await main(this.#gate.guard(createClient(this.#own.connection, die)));
  }
}

/** @throws BadInputError for invalid arguments of `spawn`. */
export function assertSpawnable(main: unknown, options: SpawnOptions): void {
  if (typeof main !== 'function')
    throw new BadInputError('spawn needs a function, which gets the client of the process.');
  const fatal = options?.killAtWrite;
  if (fatal === undefined) return;
  if (Number.isSafeInteger(fatal?.number) && fatal.number >= 1 && typeof fatal.takesEffect === 'boolean') return;
  throw new BadInputError('killAtWrite is { number, takesEffect }: a whole number from 1, and true or false.');
}
