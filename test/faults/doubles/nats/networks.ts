import { connect, type NatsConnection } from 'nats';
import { PAYLOAD_BYTES_DEFAULT } from '../../../../src/common/nats-libraries/sending.ts';
import { Broker } from '../../../../src/testing/nats/broker.ts';
import { MemoryConnection } from '../../../../src/testing/nats/connection.ts';
import { inLaterTurn, StoppableClock } from '../../../../src/testing/real-time.ts';
import { Dice } from '../../simulation/dice.ts';
import { SimulatedNats } from '../../simulation/service/nats/simulated-nats.ts';
import { VirtualProcess, withVirtualGlobals } from '../../simulation/service/virtual-process.ts';
import { Timeline } from '../../simulation/timeline.ts';

export type Connect = () => Promise<NatsConnection>;

/** Runs work that connects to one kind of NATS. The work closes its connections. */
export type Network = <Result>(work: (connect: Connect) => Promise<Result>) => Promise<Result>;

const HOUR_MS = 3_600_000;

export function realNetwork(url: string): Network {
  return (work) =>
    work(() => connect({ servers: url, reconnectTimeWait: 1, reconnectJitter: 0, maxReconnectAttempts: -1 }));
}

export function memoryNetwork(broker = new Broker(inLaterTurn)): Network {
  const clock = new StoppableClock({ keepsAlive: false });
  // The suites find out which methods it lacks.
  return (work) => work(async () => new MemoryConnection(broker, clock) as unknown as NatsConnection);
}

/** The simulated NATS with its delays, and without faults. */
export function simulatedNetwork(seed: number, denies?: SimulatedNats['denies']): Network {
  return (work) => {
    const [timeline, dice] = [new Timeline(), new Dice(seed)];
    const options = { timeline, dice, payloadBytesMax: PAYLOAD_BYTES_DEFAULT, delayMaxMs: 2, count: () => undefined };
    const nats = new SimulatedNats(options);
    nats.denies = denies;
    return withVirtualGlobals(async () => {
      let isOver = false;
      const working = new VirtualProcess('client', timeline, dice).call(() => work(() => nats.connect()));
      const end = () => {
        isOver = true;
      };
      working.then(end, end);
      if (!(await timeline.pass(HOUR_MS, () => isOver))) throw new Error('The calls to the simulated NATS got stuck.');
      return await working;
    });
  };
}
