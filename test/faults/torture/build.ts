import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { connect, type NatsConnection } from 'nats';
import { initStore } from '../../../src/store/init.ts';
import { Gateways, SHIPPED_LAYOUT } from '../../support/gateways.ts';
import type { Undo } from '../../support/undo.ts';
import { openWire } from '../../support/wire.ts';
import type { Dice } from '../simulation/dice.ts';
import type { Violation } from '../simulation/history/history.ts';
import { Recorder } from '../simulation/service/clients/recorder.ts';
import { type Capabilities, mountTmpfs, unmount } from './capabilities.ts';
import { Host, type HostOptions } from './host.ts';
import type { Counts, Log } from './log.ts';
import { MEMBER_USER, NatsServers, RIGHT_PASSWORD } from './nats.ts';
import { regionOf } from './regions.ts';
import { type Wires, World } from './world.ts';

export interface BuildOptions {
  /** Where all files of the episode go. */
  readonly directory: string;
  readonly members: number;
  /** The number of NATS servers in one cluster, or the layout of `deploy/nats/regions`. */
  readonly servers: number | 'regions';
  readonly connections: number;
  readonly dice: Dice;
  readonly log: Log;
  readonly faults: Counts;
  readonly capabilities: Capabilities;
  readonly signal: AbortSignal;
}

export interface Built {
  readonly world: World;
  readonly connections: readonly NatsConnection[];
}

/** Small, and yet room for a store, its index and the logs beside them. */
const SMALL_DISK_BYTES = 201_326_592;

/** The delay between two regions, in each direction. */
const REGION_DELAY_MS = 15;

/** A fresh cluster: NATS servers, a wire for each process to each of those in its region, stores, members that run. */
export async function build(options: BuildOptions, undo: Undo): Promise<Built> {
  const { directory, dice, log, faults, capabilities, signal } = options;
  const ids = Array.from({ length: options.members }, (_, index) => `n${index + 1}`);
  const servers = await startServers(options, undo);
  undo.add(() => servers.stop());
  const wires: Wires[] = [];
  const wire = async (owner: string) => {
    const known = wires.find((one) => one.owner === owner);
    if (known !== undefined) return known.lines.map(({ url }) => url);
    const near = servers.gateways?.serversIn(regionOf(owner));
    const ports = servers.ports.filter((_, index) => near?.includes(index) ?? true);
    const lines = await Promise.all(ports.map((port) => openWire(port, undo)));
    wires.push({ owner, lines });
    return lines.map(({ url }) => url);
  };
  const violations: Violation[] = [];
  const mount = capabilities.mounts ? await mountSmallDisk(directory, undo) : undefined;
  const newHost = async (id: string, dataDir: string) => {
    const onUncalledFor: HostOptions['onUncalledFor'] = (running, exit) => {
      const detail = `${id} left with ${exit}: ${running.lastWords}`;
      violations.push({ property: 'only what a member should not bear stops it', register: null, detail });
      log.say(`VIOLATION ${detail}`);
    };
    const urls = (await wire(id)).map((url) => url.replace('//', `//${MEMBER_USER}:${RIGHT_PASSWORD}@`));
    return new Host({ id, dataDir, urls, logDir: directory, onUncalledFor });
  };
  const hosts: Host[] = [];
  for (const id of ids) {
    const dataDir = join(mount !== undefined && id === ids.at(-1) ? mount : directory, id);
    await initStore({ dataDir, member: id, members: ids });
    hosts.push(await newHost(id, dataDir));
  }
  undo.add(() => Promise.all(hosts.map((host) => host.kill())));
  // The checker reads the stream message by message, which takes minutes from another region.
  const nearStream = servers.urls.filter((_, index) => servers.withJetStream.includes(index));
  const observer = await connected(nearStream, undo);
  const connections: NatsConnection[] = [];
  for (let index = 1; index <= options.connections; index += 1) {
    connections.push(await connected(await wire(`c${index}`), undo));
  }
  for (const host of hosts) host.start();
  const recorder = new Recorder();
  const parts = { dice, log, faults, directory, servers, hosts, newHost, wires, observer, recorder, violations };
  return { world: new World({ ...parts, capabilities, smallDisk: mount, signal }), connections };
}

async function startServers({ servers, directory }: BuildOptions, undo: Undo): Promise<NatsServers> {
  if (servers !== 'regions') return await NatsServers.start(servers, directory);
  const gateways = await Gateways.open(SHIPPED_LAYOUT, REGION_DELAY_MS, undo);
  return await NatsServers.start(SHIPPED_LAYOUT.length, directory, gateways);
}

async function connected(urls: string[], undo: Undo): Promise<NatsConnection> {
  // The timeout is the one that the guide advises. A handshake that a partition interrupts lasts that long.
  const connection = await connect({ servers: urls, maxReconnectAttempts: -1, reconnectTimeWait: 100, timeout: 5_000 });
  undo.add(() => connection.close());
  return connection;
}

async function mountSmallDisk(directory: string, undo: Undo): Promise<string | undefined> {
  const mount = join(directory, 'small-disk');
  await mkdir(mount);
  if (!mountTmpfs(mount, SMALL_DISK_BYTES)) return undefined;
  const release = () => void unmount(mount);
  process.once('exit', release);
  undo.add(() => {
    process.off('exit', release);
    release();
  });
  return mount;
}
