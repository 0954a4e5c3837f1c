import { BadInputError } from '../common/contract/errors.ts';
import { MEMBERS_MAX } from '../protocol/membership.ts';
import { RealCluster } from './real-cluster.ts';
import { createTestRegisters, type TestRegisters, type TestRegistersOptions } from './test-registers.ts';

export interface TestClusterOptions extends TestRegistersOptions {
  /** The number of members, 1 to 9. 3 by default. */
  readonly members?: number | undefined;
  /** The path of the program. `nats-server` on the PATH by default. */
  readonly natsServer?: string | undefined;
}

/** A real cluster for a test. Disposing of it stops it. */
export interface TestCluster extends AsyncDisposable {
  /** The address of its NATS server, for your own connections and processes. */
  readonly url: string;
  /** A client. `loseMajority` affects all clients, and `failNextWrite` only this one. */
  readonly registers: TestRegisters;
  /** Stops the members and the server, and deletes their files. */
  stop(): Promise<void>;
}

/**
 * Starts a NATS server on a free port, a stream of decisions, and members with real stores in a temporary directory.
 * They run in processes of their own, which end with this one at the latest. Resolves once all members serve.
 * @throws BadInputError for an invalid option.
 * @throws NatsUnfitError if the server cannot be started, and the errors of `createNode`. Nothing is left behind.
 * @example
 * await using cluster = await startTestCluster();
 */
export async function startTestCluster(options: TestClusterOptions = {}): Promise<TestCluster> {
  const { members = 3, natsServer = 'nats-server' } = options;
  if (!Number.isInteger(members) || members < 1 || members > MEMBERS_MAX) {
    throw new BadInputError(`The option members is ${members}. It must be a whole number from 1 to ${MEMBERS_MAX}.`);
  }
  const cluster = await RealCluster.start(members, natsServer);
  try {
    const registers = createTestRegisters(cluster, options);
    const stop = async () => {
      await registers[Symbol.asyncDispose]();
      await cluster.stop();
    };
    return { url: cluster.url, registers, stop, [Symbol.asyncDispose]: stop };
  } catch (error) {
    await cluster.stop();
    throw error;
  }
}
