import { execFile } from 'node:child_process';
import { connect } from 'node:net';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { startChild } from '../../test/faults/torture/children.ts';
import { buildGo } from '../harness/go-build.ts';
import type { Host, Hosts } from '../harness/hosts.ts';
import { startServer } from '../harness/servers.ts';
import { type Site, until } from '../harness/site.ts';
import { namespaceOf } from './apart.ts';

const run = promisify(execFile);
const WIRE = { name: 'wire', sources: fileURLToPath(new URL('./wire/', import.meta.url)) };
const SERVERS = ['host1', 'host2', 'host3'];
/** This process, its network namespace and all that it starts there. */
const CLIENT = 'client';
/** Below the ports that Linux gives to connections. */
const FIRST_PORT = 20_000;
/** Nothing listens there, and a refusal takes one round trip as well. */
const CLOSED_PORT = 9;
const SAMPLES = 31;
/** How many packets may wait for the wire. The usual 500 is less than a burst of 1,024 requests. */
const QUEUE = 10_000;

export interface Network extends Hosts {
  /** The process that carries all packets. */
  readonly wirePid: number;
  /**
   * Sets how long a packet and its answer take between any two hosts.
   * @returns that time as measured, in milliseconds.
   */
  readonly setRoundTrip: (ms: number) => Promise<number>;
  /** Adds whole milliseconds to each way between a host, given by its place from 0, and all others. */
  readonly delay: (place: number, oneWayMs: number) => void;
  /** Holds back all packets between two hosts, given by their places from 0. No connection is closed. */
  readonly cut: (one: number, other: number) => void;
  /** Ends all cuts, and delivers the packets that were held back. */
  readonly mend: () => void;
}

/** Lays a network of three hosts and this process. It must have a network namespace of its own: see `runApart`. */
export async function layNetwork(site: Site): Promise<Network> {
  const holders = SERVERS.map((name) => startServer(site, name, 'unshare', ['--net', 'sleep', 'infinity']));
  const wire = await startWire(site);
  const plan = planHosts(holders.map(({ pid }) => ['nsenter', `--net=/proc/${pid}/ns/net`]));
  for (const [index, { pid }] of holders.entries()) {
    const device = SERVERS[index] ?? '';
    await until(`a namespace for ${device}`, site.signal, async () => namespaceOf(pid) !== namespaceOf() || undefined);
    await until(`the device of ${device}`, site.signal, () => run('ip', ['link', 'set', device, 'netns', String(pid)]));
  }
  const client: Host = { address: addressOf(SERVERS.length), enter: [] };
  for (const [index, host] of [...plan.hosts, client].entries()) await bringUp(host, SERVERS[index] ?? CLIENT);
  const leastMs = await roundTripMs(addressOf(0));
  const setRoundTrip = async (ms: number) => {
    wire.send(`${(Math.max(0, ms - leastMs) / 2).toFixed(3)}ms`);
    return roundTripMs(addressOf(0));
  };
  return {
    ...plan,
    wirePid: wire.pid,
    setRoundTrip,
    delay: (place, oneWayMs) => wire.send(`${place + 1}+${oneWayMs}ms`),
    cut: (one, other) => wire.send(`${one + 1}-${other + 1}`),
    mend: () => wire.send('mend'),
  };
}

/** Plans the addresses of hosts, and ports that no other server has. */
export function planHosts(entries: readonly Host['enter'][]): Hosts {
  let used = 0;
  const nextPort = () => {
    used += 1;
    return FIRST_PORT + used;
  };
  return {
    hosts: entries.map((enter, index) => ({ address: addressOf(index), enter })),
    freePorts: async (count) => Array.from({ length: count }, nextPort),
  };
}

/** Returns the address of a host by its place, from 0: `wire` finds the host by the last number, from 1. */
function addressOf(place: number): string {
  return `10.77.0.${place + 1}`;
}

async function bringUp({ address, enter }: Host, device: string): Promise<void> {
  const commands = [
    'link set lo up',
    `address add ${address}/24 dev ${device}`,
    `link set ${device} txqueuelen ${QUEUE} up`,
  ];
  for (const command of commands) {
    const [program = 'ip', ...args] = [...enter, 'ip', ...command.split(' ')];
    await run(program, args);
  }
}

/** Starts the process that carries the packets, with real-time priority where this user may: a network waits for no processor. */
async function startWire(site: Site): Promise<{ readonly pid: number; readonly send: (command: string) => void }> {
  const binary = await buildGo(WIRE, site.tell);
  const first = ['chrt', '--fifo', '1'];
  const mayBeFirst = await run('chrt', [...first.slice(1), 'true']).then(
    () => true,
    () => false,
  );
  const [program = binary, ...args] = [...(mayBeFirst ? first : []), binary, ...SERVERS, CLIENT];
  const {
    process: wire,
    pid,
    exit,
  } = startChild(program, args, { stdio: ['pipe', 'inherit', 'inherit'], detached: true });
  site.undo.add(async () => {
    wire.kill('SIGKILL');
    await exit;
  });
  return { pid, send: (command) => wire.stdin?.write(`${command}\n`) };
}

/** Returns the shortest of some round trips. In longer ones a process waited for the processor. */
async function roundTripMs(address: string): Promise<number> {
  const samples: number[] = [];
  while (samples.length < SAMPLES) {
    const startedMs = performance.now();
    await refused(address);
    samples.push(performance.now() - startedMs);
  }
  return Math.min(...samples);
}

function refused(address: string): Promise<void> {
  return new Promise((resolve, reject) => {
    connect(CLOSED_PORT, address).once('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'ECONNREFUSED') resolve();
      else reject(error);
    });
  });
}
