import { DELAY_DISPOSAL } from '../client/client.ts';
import type { Connection } from '../client/connection.ts';
import { createClient } from '../client/index.ts';
import type { RegistersOptions } from '../client/options.ts';
import type { RegisterClient } from '../client/registers.ts';
import { BadInputError } from '../common/contract/errors.ts';
import { FaultyRequester, type WriteFault } from './faults.ts';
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
   * members' clocks, and `Date` and `performance.now()` of this process until the registers are disposed of. It fires no
   * timers of the test, and needs no fake ones.
   * @throws BadInputError unless the duration is a whole number from 0 to a hundred years.
   * @example
   * await registers.passTime(2 * 24 * 3_600_000);
   */
  passTime(durationMs: number): Promise<void>;
}

/** As in `RegistersOptions`. */
export type TestRegistersOptions = Pick<RegistersOptions, 'timeoutMs' | 'tryTimeoutMs' | 'cacheBytesMax' | 'codec'>;

/** The cluster behind test registers. */
export interface Backend extends Pick<TestRegisters, 'loseMajority' | 'restoreMajority'> {
  readonly connection: Connection;
  /** Resolves once the members serve. */
  readonly ready: Promise<unknown>;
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
  const requester = new FaultyRequester(backend.connection, () => backend.ready.then(() => time.follow()));
  // Without a scope each write travels alone, so that a fault hits only one.
  const options = { timeoutMs, tryTimeoutMs, cacheBytesMax, codec, scopeOf: () => undefined } as RegistersOptions;
  const client = createClient(backend.connection, options, () => requester);
  const time = new MembersTime((byMs) => backend.shiftTime(byMs));
  const globals = new ShiftedGlobals();
  const dispose = client[Symbol.asyncDispose].bind(client);
  return Object.assign(client, {
    failNextWrite: (fault: WriteFault) => requester.plan(fault),
    loseMajority() {
      requester.hasMajority = false;
      requester.deadlines.start();
      return backend.loseMajority();
    },
    restoreMajority() {
      requester.hasMajority = true;
      requester.deadlines.stop();
      return backend.restoreMajority();
    },
    async passTime(durationMs: number) {
      assertPassable(durationMs);
      globals.shift(durationMs);
      await time.follow(0);
    },
    // These registers end with their test, which may leave a handler hanging to act out a crash.
    [DELAY_DISPOSAL]: () => undefined,
    async [Symbol.asyncDispose]() {
      time.stop();
      globals.restore();
      await dispose();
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
