export type { WriteFault } from './faults.ts';
export { createMemoryRegisters } from './memory-registers.ts';
export { startTestCluster, type TestCluster, type TestClusterOptions } from './test-cluster.ts';
export type { TestRegisters, TestRegistersOptions } from './test-registers.ts';
