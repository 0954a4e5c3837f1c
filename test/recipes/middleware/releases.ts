import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { connect, type NatsConnection } from 'nats';
import * as library from '../../../src/index.ts';
import * as recipes from '../../../src/recipes/index.ts';
import { startTestCluster } from '../../../src/testing/index.ts';
import type { Release } from './kits/kit.ts';

export type Releases = Awaited<ReturnType<typeof startReleases>>;

/** Starts one cluster for the middleware of these sources, and for that of built releases. */
export async function startReleases() {
  const cluster = await startTestCluster({ members: 1 });
  const connections: NatsConnection[] = [];
  const clientOf = async ({ createRegisters }: typeof library) => {
    const nats = await connect({ servers: cluster.url });
    connections.push(nats);
    return createRegisters(nats, { timeoutMs: 60_000 });
  };
  return {
    present: { recipes, registers: await clientOf(library) } satisfies Release,
    async builtIn(folder: string): Promise<Release> {
      const load = (path: string) => import(pathToFileURL(join(folder, 'dist', path)).href);
      return { recipes: await load('recipes/index.js'), registers: await clientOf(await load('index.js')) };
    },
    stop: () => Promise.all(connections.map((nats) => nats.close())).then(() => cluster.stop()),
  };
}
