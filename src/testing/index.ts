export type { WriteFault } from './faults.ts';
export { createMemoryRegisters } from './memory-registers.ts';
export type { FatalWrite } from './process/dying-requester.ts';
export type { ProcessOutcome, SpawnOptions, TestProcess } from './process/test-process.ts';
export { startTestCluster, type TestCluster, type TestClusterOptions } from './test-cluster.ts';
export type { TestRegisters, TestRegistersOptions } from './test-registers.ts';
