import type { NatsConnection } from 'nats';
import { createRegisters } from '../../../../../src/client/index.ts';
import type { Dice } from '../../dice.ts';
import { Application } from './application.ts';
import { retireAllAlong } from './operator.ts';
import { PlainClient } from './plain-client.ts';
import { LIBRARY_ID, seenIn } from './proposals.ts';
import type { Recorder } from './recorder.ts';
import type { Registers } from './registers.ts';

export interface LoadOptions {
  /** Each client's way to NATS; several share one. */
  readonly connections: readonly NatsConnection[];
  readonly clientsEach: number;
  readonly dice: Dice;
  readonly registers: Registers;
  readonly recorder: Recorder;
  /** Whether an operator retires names meanwhile. */
  readonly retires: boolean;
}

export interface Load {
  readonly applications: readonly Application[];
  /** Ends the work, and waits until all clients have their last answer. */
  readonly stop: () => Promise<void>;
}

const PAUSE_MAX_MS = 40;

/** Starts clients that read and write all along. Every second one uses the library. */
export function startLoad({ connections, clientsEach, dice, registers, recorder, retires }: LoadOptions): Load {
  let isOver = false;
  const clients = connections.flatMap((nats, connection) => {
    const library = createRegisters(nats);
    return Array.from({ length: clientsEach }, (_, index) => {
      const shared = { name: `c${connection + 1}-${index + 1}`, dice: dice.fork(), registers, recorder };
      return index % 2 === 0 ? new PlainClient({ ...shared, nats }) : new Application({ ...shared, library });
    });
  });
  const retiring = connections
    .slice(0, retires ? 2 : 0)
    .map((nats) =>
      retireAllAlong({ library: createRegisters(nats), dice: dice.fork(), registers, recorder }, () => isOver),
    );
  const ended = Promise.all([...clients.map((client) => client.work(() => isOver, PAUSE_MAX_MS)), ...retiring]);
  const stop = async () => {
    isOver = true;
    await ended;
  };
  return { applications: clients.filter((client) => client instanceof Application), stop };
}

/** Writes down every decision that is published, as one subscriber hears of it. */
export function recordDecisions(nats: NatsConnection, recorder: Recorder): void {
  const prefix = 'register.decided.';
  nats.subscribe(`${prefix}>`, {
    callback: (_, { subject, data, headers }) => {
      const { opId, value } = seenIn(data);
      // The header says whose operation it was: another than the value's own would be a proposal that nobody made.
      const published = opId.startsWith(LIBRARY_ID) ? opId : (headers?.get('Register-Op-Id') ?? opId);
      const ballot = headers?.get('Register-Ballot') ?? 'no ballot';
      recorder.publish(ballot, subject.slice(prefix.length), { opId: published, value });
    },
  });
}
