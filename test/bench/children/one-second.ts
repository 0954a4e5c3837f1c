/* Lays a network, writes over it to three members for a second, one register after another, and prints the figures. */

import { drive } from '../../../bench/harness/client.ts';
import { buildClient } from '../../../bench/harness/client-build.ts';
import { onSite, type Site } from '../../../bench/harness/site.ts';
import { startStele } from '../../../bench/harness/systems/stele.ts';
import { isApart, runApart } from '../../../bench/network/apart.ts';
import { layNetwork } from '../../../bench/network/network.ts';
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
  site.tell(JSON.stringify({ measuredMs, operations, p50Ms, directory: site.directory }));
}

process.exitCode = isApart() ? await onSite(undefined, measure) : await runApart();
