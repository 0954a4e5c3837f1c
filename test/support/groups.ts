import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { connect, type NatsConnection } from 'nats';
import { vi } from 'vitest';
import { createNode, initStore } from '../../src/node/index.ts';
import { startNatsServer } from './nats-server.ts';
import { Undo } from './undo.ts';

const CONFIG = fileURLToPath(new URL('../../deploy/groups/nats-server.conf', import.meta.url));
const MAPPINGS = new URL('../../deploy/groups/mappings.conf', import.meta.url);
const GROUPS = [0, 1, 2];
const SERVING_TIMEOUT_MS = 30_000;

/** The groups of `deploy/groups/`, each a cluster of one member in this process, behind a NATS server with its very configuration. */
export interface Groups {
  readonly url: string;
  readonly connection: NatsConnection;
  /** Returns the groups that have decided a register. */
  readonly decidersOf: (name: string) => number[];
  readonly stop: () => Promise<void>;
}

/** @param users the users of the NATS server, with `member` among them; anybody may do anything unless given. */
export async function startGroups(users?: string): Promise<Groups> {
  const undo = new Undo();
  const secured = `${await readFile(MAPPINGS, 'utf8')}\nauthorization { users = [ ${users} ] }`;
  const server = await startNatsServer(users === undefined ? { args: ['--config', CONFIG] } : { config: secured });
  undo.add(() => server.stop());
  const connection = await connect({ servers: server.url, user: 'member', pass: 'member' });
  undo.add(() => connection.close());
  const directory = await mkdtemp(join(tmpdir(), 'stele-groups-'));
  undo.add(() => rm(directory, { recursive: true, force: true }));
  const decided = GROUPS.map(() => new Set<string>());
  for (const group of GROUPS) {
    const dataDir = join(directory, String(group));
    await initStore({ dataDir, member: 'n1', members: ['n1'] });
    const node = await createNode({ nats: connection, dataDir, prefix: `stele.${group}`, group: `${group}/3` });
    undo.add(() => node.drain());
    node.subscribe((event) => event.type === 'decided' && decided[group]?.add(event.name));
    await vi.waitUntil(() => node.status().takesWrites, { timeout: SERVING_TIMEOUT_MS });
  }
  const decidersOf = (name: string) => GROUPS.filter((group) => decided[group]?.has(name));
  return { url: server.url, connection, decidersOf, stop: () => undo.all() };
}
