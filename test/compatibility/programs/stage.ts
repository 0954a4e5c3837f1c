import type { RegisterClient } from '../../../src/index.ts';
import { ServiceWorld } from '../../faults/simulation/service/service-world.ts';
import type { Package } from './build.ts';
import { CLUSTER_FAULTS, type Fault, PROGRAM, TEST_FAULTS } from './faults.ts';
import type { Program } from './program.ts';
import { WORKLOADS, type Workload } from './workloads.ts';

/** The registers of a program, and what surrounds them. */
export interface Stage {
  readonly registers: RegisterClient;
  /** Writes registers from another process, if there can be one. */
  decide(names: readonly string[], value: string): Promise<unknown>;
  beginFault(): ReturnType<Fault<unknown>['begin']>;
  /** Returns the number of requests that the NATS library holds open. */
  openRequests(): number;
  close(): PromiseLike<void>;
}

/** 200 Mbit/s. */
const LINK_BYTES_PER_MS = 25_000;
const PATIENT = { timeoutMs: 120_000 };

/** Creates a world in which the seed changes only what is left to chance: delays, pauses, and the choices of NATS. */
export function worldOf(seed: number): ServiceWorld {
  return new ServiceWorld(seed, {}, false, true, { members: 3, nats: { payloadBytesMax: 1_048_576, delayMaxMs: 0.5 } });
}

/** Sets up the stage. Call it in the process of the program. */
export async function stageOf(program: Program, stele: Package, world: ServiceWorld): Promise<Stage> {
  const { workload, on, fault, faultMs = 0, timeoutMs } = program;
  const options = timeoutMs === undefined ? {} : { timeoutMs };
  const decide = async (by: RegisterClient, names: readonly string[], value: string) =>
    await by.writeMany(
      names.map((name) => ({ name, value })),
      PATIENT,
    );
  if (on === 'test registers') {
    const registers = stele.createMemoryRegisters(options);
    return {
      registers,
      decide: (names, value) => decide(registers, names, value),
      beginFault: () => TEST_FAULTS[fault]?.begin(registers, faultMs),
      openRequests: () => 0,
      close: () => registers[Symbol.asyncDispose](),
    };
  }
  const other = world.spawn('c2');
  if ((WORKLOADS[workload] as Workload).needsStream) world.nats.createStream();
  await other.call(() => world.heal());
  const ofOther = await other.call(async () => stele.createRegisters(await world.nats.connect()));
  world.nats.linkOf(PROGRAM).bytesPerMs = LINK_BYTES_PER_MS;
  const connection = await world.nats.connect();
  const registers = stele.createRegisters(connection, options);
  return {
    registers,
    decide: (names, value) => other.call(() => decide(ofOther, names, value)),
    beginFault: () => CLUSTER_FAULTS[fault]?.begin({ world, connection }, faultMs),
    openRequests: () => Object(connection).protocol.muxSubscriptions.size(),
    close: () => registers[Symbol.asyncDispose]().then(() => connection.close()),
  };
}
