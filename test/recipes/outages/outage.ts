import type { NatsConnection } from 'nats';
import { vi } from 'vitest';
import { createRegisters, type RegisterClient } from '../../../src/index.ts';
import { Embedding } from '../../support/embedding.ts';
import { startNatsServer } from '../../support/nats-server.ts';
import { PATIENT } from '../../support/patient.ts';
import { undo } from '../../support/undo.ts';

export const FAULTS = ['NATS', 'the members'] as const;
type Fault = (typeof FAULTS)[number];

/** The timeout of a call during an outage. At other times calls are patient, so a busy machine fails none. */
const TIMEOUT_MS = 150;
const SETTINGS = { joinListenMs: 1 };

interface World {
  /** The client that meets the outage. */
  readonly registers: RegisterClient;
  readonly connection: NatsConnection;
  /** Another client. */
  readonly other: RegisterClient;
  /** Begins an outage. It ends when `end` is called, or before the next write once that many have failed. */
  begin(failedWrites?: number): Promise<void>;
  end(): Promise<void>;
}

/** Starts a real member and a NATS server for one test, one of which can go down. */
export async function startWorld(fault: Fault): Promise<World> {
  const embedding = await Embedding.begin();
  undo.add(() => embedding.end());
  const ofMember = await embedding.connect();
  let { node } = await embedding.node(ofMember, { settings: SETTINGS });
  const connection = await embedding.connect();
  const registers = createRegisters(connection, PATIENT);
  const other = createRegisters(await embedding.connect(), { timeoutMs: PATIENT.timeoutMs });

  let failuresLeft: number | undefined;
  const begin = async (failedWrites = Number.POSITIVE_INFINITY) => {
    await (fault === 'NATS' ? embedding.server.kill() : node.drain());
    failuresLeft = failedWrites;
  };
  const end = async () => {
    if (fault === 'NATS') {
      const server = await startNatsServer({ port: embedding.server.port });
      undo.add(() => server.stop());
    } else ({ node } = await embedding.node(ofMember, { settings: SETTINGS }));
    await vi.waitFor(() => connection.flush(), { timeout: PATIENT.timeoutMs });
    failuresLeft = undefined;
  };

  const shortened = <Options>(options: Options) =>
    failuresLeft === undefined ? options : { ...options, timeoutMs: TIMEOUT_MS };
  const [write, find] = [registers.write.bind(registers), registers.find.bind(registers)];
  const readBytes = registers.readBytes.bind(registers);
  registers.find = (name, options) => find(name, shortened(options));
  registers.readBytes = (name, options) => readBytes(name, shortened(options));
  registers.write = async (name, value, options) => {
    if (failuresLeft === 0) await end();
    return await write(name, value, shortened(options)).catch((error: unknown) => {
      if (failuresLeft !== undefined) failuresLeft -= 1;
      throw error;
    });
  };
  return { registers, connection, other, begin, end };
}

export const caught = (promise: Promise<unknown>) => promise.catch((error: unknown) => error);

export const mustNotRun = () => Promise.reject(new Error('It ran again.'));

/** The words with which an error says that a call had no effect. */
export const NOTHING_STARTED = /nothing was|was not (written|read)|started nothing/i;
