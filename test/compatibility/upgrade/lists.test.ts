import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { createRegisters } from '../../../src/index.ts';
import { type Cluster, exitOf, startCluster } from '../../support/cluster.ts';
import { LAST_VERSION } from '../releases/last-release.ts';
import { builtRelease } from './releases.ts';

/** Long names and small messages, so that a list has a few pages. */
const CONFIG = 'max_payload: 70000';
const nameOf = (at: number) => `orders.${(at * 7_919) % 10_007}.${'x'.repeat(80)}`;

let cluster: Cluster | undefined;
afterAll(async () => {
  await cluster?.stop();
});

async function namesIn(items: AsyncIterable<{ readonly name: string }>): Promise<string[]> {
  const names: string[] = [];
  for await (const { name } of items) names.push(name);
  return names;
}

test('the libraries of the last release and of this one get whole lists at every step of an upgrade', async () => {
  const release = await builtRelease(LAST_VERSION);
  const earlier: { createRegisters: typeof createRegisters } = await import(join(release, 'dist/client/index.js'));
  cluster = await startCluster({ config: CONFIG, main: join(release, 'dist/cli/main.js') });
  await cluster.ready();
  const patient = { timeoutMs: 30_000 };
  const registers = createRegisters(cluster.connection, patient);
  const earlierRegisters = earlier.createRegisters(cluster.connection, patient);
  const written = Array.from({ length: 1_500 }, (_, at) => nameOf(at)).sort();
  for (let end = written.length; end > 0; end -= 100)
    await Promise.all(written.slice(end - 100, end).map((name) => registers.write(name, 1)));
  for (const upgraded of [[], ['n3'], ['n2', 'n1']]) {
    for (const id of upgraded) {
      cluster.process(id).signal('SIGTERM');
      await exitOf(cluster.process(id));
      cluster.start(id);
      await cluster.ready();
    }
    for (const client of [registers, earlierRegisters]) {
      expect(await namesIn(client.list('orders.>'))).toEqual(written);
      expect(await namesIn(client.list('>', { after: written[99], limit: 800 }))).toEqual(written.slice(100, 900));
    }
  }
});
