import { headers, type NatsConnection } from 'nats';
import { OUTCOME_HEADER } from '../../../../src/common/contract/headers.ts';
import { onVirtualTime } from '../latency/calm-cluster.ts';
import { sleep } from '../service/clients/sleep.ts';
import { SimulatedNats } from '../service/nats/simulated-nats.ts';

export const OUTAGES = ['NATS is down', 'no member is up', 'all members are frozen'] as const;

/** The options of a reply to a write that has won. */
export const WON = { headers: headers() };
WON.headers.set(OUTCOME_HEADER, 'won');

/** Runs a client on virtual time, with a connection on which nobody serves. */
export function inOutage<Result>(
  outage: (typeof OUTAGES)[number],
  client: (connection: NatsConnection) => Promise<Result>,
): Promise<Result> {
  return onVirtualTime(async ({ timeline, dice }) => {
    const ignore = () => undefined;
    const nats = new SimulatedNats({ timeline, dice, payloadBytesMax: 1_048_576, delayMaxMs: 0.3, count: ignore });
    const connection = await nats.connect();
    if (outage === 'all members are frozen') (await nats.connect()).subscribe('register.>', { callback: ignore });
    await connection.flush();
    if (outage === 'NATS is down') nats.restart(Number.POSITIVE_INFINITY);
    return await client(connection);
  });
}

/** Lets every write of a single register win after a delay. */
export function serve(connection: NatsConnection, delayMs: number, subject = 'register.>'): void {
  connection.subscribe(subject, {
    callback: (_, request) => void sleep(delayMs).then(() => request.respond(undefined, WON)),
  });
}
