import type { NatsConnection } from 'nats';
import type { Transport } from '../../../../src/common/ports.ts';
import { NatsTransport } from '../../../../src/node/nats/transport.ts';
import { Dice } from '../../simulation/dice.ts';
import { emptyDisk } from '../../simulation/disk.ts';
import type { Life } from '../../simulation/life.ts';
import { Network } from '../../simulation/network.ts';
import { NO_FAULTS } from '../../simulation/options.ts';
import { Timeline } from '../../simulation/timeline.ts';
import type { World } from '../../simulation/world.ts';

/** A process on the prefix: a member, a learner, or a member of another cluster. */
export interface Seat {
  readonly address: string;
  readonly member: string;
  readonly members: readonly string[];
}

/** The transports of one kind. */
export interface Transports {
  open(seat: Seat): { readonly transport: Transport; end(): unknown };
  /** Waits until all messages and their answers have arrived. */
  settle(): Promise<unknown>;
}

export function realTransports(connection: NatsConnection, prefix: string): Transports {
  return {
    open: ({ address, member, members }) => {
      const transport = new NatsTransport({ connection, prefix, member, members, session: address });
      return { transport, end: () => transport.close() };
    },
    settle: () => connection.flush().then(() => connection.flush()),
  };
}

/** The network of the simulation, without faults and without checkers. */
export function simulatedTransports(seed: number): Transports {
  const timeline = new Timeline();
  const nothing = () => undefined;
  const world = {
    timeline,
    faults: NO_FAULTS,
    tampering: {},
    options: { jitterMs: 1, wayMs: [0, 0] },
    conduct: { onMessage: nothing, onAnswer: nothing, onAnswerSent: () => nothing },
    trace: { note: nothing },
    ...{ count: nothing, onSent: nothing, onAnswered: nothing, onHeard: nothing },
  };
  const network = new Network(world as unknown as World, new Dice(seed));
  return {
    open: ({ address, member, members }) => {
      network.addHost({ address, member, disk: emptyDisk({ cluster: 'c', member, members }, address) });
      const life = {
        address,
        member,
        isAlive: true,
        isTurnOn: () => life.isAlive,
        enter: (run: () => void) => life.isAlive && run(),
        toString: () => address,
      };
      const transport = network.transportOf(life as unknown as Life, () => true);
      return { transport, end: () => Object.assign(life, { isAlive: false }) };
    },
    settle: () => timeline.pass(timeline.nowMs + 1_000),
  };
}
