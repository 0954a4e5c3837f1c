import type { Connection } from '../client/connection.ts';
import { createClient } from '../client/index.ts';
import type { RegistersOptions } from '../client/options.ts';
import type { RegisterClient } from '../client/registers.ts';
import { BadInputError } from '../common/contract/errors.ts';
import { FaultyRequester, type WriteFault } from './faults.ts';
import { DyingRequester } from './process/dying-requester.ts';
import {
  assertSpawnable,
  type OwnConnection,
  SpawnedProcess,
  type SpawnOptions,
  type TestProcess,
} from './process/test-process.ts';
import { MembersTime } from './time/members-time.ts';
import { ShiftedGlobals } from './time/shifted-globals.ts';

const CENTURY_MS = 36_525 * 24 * 3_600_000;

/** Registers that fail on demand. Those that `typed` and `mirror` return share their faults. */
export interface TestRegisters extends RegisterClient {
  /**
   * Makes the next write throw at once: an UnknownOutcomeError, or a retryable RefusedError with status 429. Each call
   * fails one write, in the order of the calls.
   * @throws BadInputError for an invalid fault.
   * @example
   * registers.failNextWrite({ outcome: 'unknown', takesEffect: true, pattern: 'orders.>' });
   */
  failNextWrite(fault: WriteFault): void;

  /** Takes the majority of the members away. Calls that need it retry until their `timeoutMs`, and then throw. */
  loseMajority(): Promise<void>;

  /** Brings all members back. Writes that ended `unknown` meanwhile may take effect. */
  restoreMajority(): Promise<void>;

  /**
   * Lets time pass at once, as if the machine had slept: leases end, and names under a `keep` expire. It moves the
   * members' clocks, and `Date` and `performance.now()` of this process until the registers are disposed of.
   *
   * It fires no timers of the test, and needs no fake ones.
   * @throws BadInputError unless the duration is a whole number from 0 to a hundred years.
   * @example
   * await registers.passTime(2 * 24 * 3_600_000);
   */
  passTime(durationMs: number): Promise<void>;

  /**
   * Runs a function as another process, with a connection and a client of its own, so that a test can kill it.
   * `failNextWrite` does not affect that client.
   * @throws BadInputError for an invalid argument.
   * @example
   * const leader = registers.spawn((own) => lead(own, 'billing', sendInvoices));
   * await leader.kill();
   */
  spawn<Result>(
    main: (registers: RegisterClient) => Result | Promise<Result>,
    options?: SpawnOptions,
  ): TestProcess<Result>;
}

/** As in `RegistersOptions`. */
export type TestRegistersOptions = Pick<RegistersOptions, 'timeoutMs' | 'tryTimeoutMs' | 'cacheBytesMax' | 'codec'>;

/** The cluster behind test registers. */
export interface Backend extends Pick<TestRegisters, 'loseMajority' | 'restoreMajority'> {
  readonly connection: Connection;
  /** Resolves once the members serve. */
  readonly ready: Promise<unknown>;
  /** Opens another connection. */
  connect(): Promise<OwnConnection>;
  /** Moves the members' clocks. Resolves once their marks of retirement have followed. */
  shiftTime(byMs: number): Promise<void>;
}

/**
 * Creates the shipped client over a backend.
 * @param onDisposed called after the client has ended its loops and waits.
 */
export function createTestRegisters(
  backend: Backend,
  { timeoutMs, tryTimeoutMs, cacheBytesMax, codec }: TestRegistersOptions,
  onDisposed?: () => Promise<void>,
): TestRegisters {
  const untilReady = () => backend.ready.then(() => time.follow());
  const requester = new FaultyRequester(backend.connection, untilReady);
  const requesters = [requester];
  const processes: SpawnedProcess<unknown>[] = [];
  // Without a scope each write travels alone, so that a fault hits only one.
  const options = { timeoutMs, tryTimeoutMs, cacheBytesMax, codec, scopeOf: () => undefined } as RegistersOptions;
  // These registers end with their test, which may leave a handler hanging to act out a crash.
  const client = createClient(backend.connection, options, () => requester, { awaitsHandlers: false });
  const time = new MembersTime((byMs) => backend.shiftTime(byMs));
  const globals = new ShiftedGlobals();
  const dispose = client[Symbol.asyncDispose].bind(client);
  const setMajority = (isThere: boolean) => {
    for (const one of requesters) one.setMajority(isThere);
  };
  return Object.assign(client, {
    failNextWrite: (fault: WriteFault) => requester.plan(fault),
    loseMajority() {
      setMajority(false);
      return backend.loseMajority();
    },
    restoreMajority() {
      setMajority(true);
      return backend.restoreMajority();
    },
    async passTime(durationMs: number) {
      assertPassable(durationMs);
      globals.shift(durationMs);
      await time.follow(0);
    },
    spawn<Result>(main: (registers: RegisterClient) => Result | Promise<Result>, given: SpawnOptions = {}) {
      assertSpawnable(main, given);
      const fatal = given?.killAtWrite && { ...given.killAtWrite };
      const spawned = new SpawnedProcess({
        main,
        connect: () => backend.connect(),
        createClient(connection, die) {
          const own = fatal
            ? new DyingRequester(connection, untilReady, fatal, die)
            : new FaultyRequester(connection, untilReady);
          own.setMajority(requester.hasMajority);
          requesters.push(own);
          return createClient(connection, options, () => own);
        },
      });
      processes.push(spawned);
      return spawned;
    },
    async [Symbol.asyncDispose]() {
      time.stop();
      globals.restore();
      await Promise.all([dispose(), ...processes.splice(0).map((spawned) => spawned.end())]);
      await onDisposed?.();
    },
  });
}

function assertPassable(durationMs: number): void {
  if (Number.isInteger(durationMs) && durationMs >= 0 && durationMs <= CENTURY_MS) return;
  throw new BadInputError(
    `The time to pass is ${String(durationMs)}. It must be a whole number of milliseconds, from 0 to a hundred years.`,
  );
}
