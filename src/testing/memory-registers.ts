import { MemoryCluster } from './memory-cluster.ts';
import { createTestRegisters, type TestRegisters, type TestRegistersOptions } from './test-registers.ts';

/** Short enough for a call without a majority to throw before a test runner gives up. */
const TIMEOUT_MS = 1_000;

/**
 * Creates empty registers in memory, with a stream of decisions. They need no NATS server and no SQLite, and can be
 * used at once. Disposing of them ends them.
 * @param options `timeoutMs` is 1,000 by default.
 * @throws BadInputError for an invalid option.
 * @example
 * await using registers = createMemoryRegisters();
 */
export function createMemoryRegisters(options: TestRegistersOptions = {}): TestRegisters {
  const cluster = new MemoryCluster();
  try {
    return createTestRegisters(cluster, { ...options, timeoutMs: options.timeoutMs ?? TIMEOUT_MS }, () =>
      cluster.close(),
    );
  } catch (error) {
    void cluster.close();
    throw error;
  }
}
