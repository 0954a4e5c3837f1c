/* Lays a network, writes over it to three members for a second, one register after another, cuts a link, and prints what it saw. */

import { connect } from 'nats';
import { drive } from '../../../bench/harness/client.ts';
import { buildClient } from '../../../bench/harness/client-build.ts';
import { onSite, type Site } from '../../../bench/harness/site.ts';
import { startStele } from '../../../bench/harness/systems/stele.ts';
import { isApart, runApart } from '../../../bench/network/apart.ts';
import { layNetwork, type Network } from '../../../bench/network/network.ts';
import { MAIN } from '../../support/command.ts';

const roundTripMs = Number(process.argv[2]);

async function measure(local: Site): Promise<void> {
  const network = await layNetwork(local);
  const site = { ...local, ...network };
  const { client } = await buildClient(site.tell);
  const { load } = await startStele(site, { name: 'stele', main: MAIN, natsServer: 'nats-server', members: 3 });
  const measuredMs = await network.setRoundTrip(roundTripMs);
  const writes = { ...load, operation: 'create', prefix: 'k', inFlight: 1, warmup: '0s', duration: '1s' } as const;
  const { operations, p50Ms } = await drive(client, writes, site.signal);
  const events = await cutAndMend(network, load.servers);
  site.tell(JSON.stringify({ measuredMs, operations, p50Ms, events, directory: site.directory }));
}

/** Pings the first server over a cut link, and the second one five times meanwhile. Returns the events in their order. */
async function cutAndMend(network: Network, [first = '', second = '']: readonly string[]): Promise<string[]> {
  const [behindCut, other] = [await connect({ servers: first, reconnect: false }), await connect({ servers: second })];
  const events: string[] = [];
  network.cut(0, network.hosts.length);
  await other.flush();
  const held = behindCut.flush().then(() => events.push('the first answers'));
  for (let ping = 0; ping < 5; ping += 1) await other.flush();
  events.push('the second has answered');
  network.mend();
  await held;
  await Promise.all([behindCut.close(), other.close()]);
  return events;
}

process.exitCode = isApart() ? await onSite(undefined, measure) : await runApart();
