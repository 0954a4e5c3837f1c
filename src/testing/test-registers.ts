import type { Connection } from '../client/connection.ts';
import { createClient } from '../client/index.ts';
import type { RegistersOptions } from '../client/options.ts';
import type { RegisterClient } from '../client/registers.ts';
import { FaultyRequester, type WriteFault } from './faults.ts';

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
}

/** As in `RegistersOptions`. */
export type TestRegistersOptions = Pick<RegistersOptions, 'timeoutMs' | 'tryTimeoutMs' | 'cacheBytesMax' | 'codec'>;

/** The cluster behind test registers. */
export interface Backend extends Pick<TestRegisters, 'loseMajority' | 'restoreMajority'> {
  readonly connection: Connection;
  /** Resolves once the members serve. */
  readonly ready: Promise<unknown>;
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
  const requester = new FaultyRequester(backend.connection, backend.ready);
  // Without a scope each write travels alone, so that a fault hits only one.
  const options = { timeoutMs, tryTimeoutMs, cacheBytesMax, codec, scopeOf: () => undefined } as RegistersOptions;
  const client = createClient(backend.connection, options, () => requester);
  const dispose = client[Symbol.asyncDispose].bind(client);
  return Object.assign(client, {
    failNextWrite: (fault: WriteFault) => requester.plan(fault),
    loseMajority: () => backend.loseMajority(),
    restoreMajority: () => backend.restoreMajority(),
    async [Symbol.asyncDispose]() {
      await dispose();
      await onDisposed?.();
    },
  });
}
