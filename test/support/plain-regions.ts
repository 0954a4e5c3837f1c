import { connect, type NatsConnection } from 'nats';
import { Gateways, REGIONS, type Region } from './gateways.ts';
import { startNatsServer } from './nats-server.ts';
import { undo } from './undo.ts';

export interface PlainRegions {
  readonly gateways: Gateways;
  readonly urls: Readonly<Record<Region, string>>;
  readonly clients: Readonly<Record<Region, NatsConnection>>;
}

/** Starts a NATS server without TLS or JetStream in each region, and connects a client to each. They end after the test. */
export async function startPlainRegions(delayMs = 0): Promise<PlainRegions> {
  const gateways = await Gateways.open(REGIONS, delayMs, undo);
  const start = async (region: Region) => {
    const index = REGIONS.indexOf(region);
    const server = await startNatsServer({ config: gateways.configOf(index) });
    gateways.admit(index, server.pid);
    undo.add(() => server.stop());
    return server.url;
  };
  const urls = await inEachRegion(start);
  const clients = await inEachRegion(async (region) => {
    const connection = await connect({ servers: urls[region] });
    undo.add(() => connection.close());
    return connection;
  });
  return { gateways, urls, clients };
}

/** Does something in all regions at once. */
export async function inEachRegion<T>(act: (region: Region) => Promise<T>): Promise<Record<Region, T>> {
  const [east, west, north] = await Promise.all([act('east'), act('west'), act('north')]);
  return { east, west, north };
}
