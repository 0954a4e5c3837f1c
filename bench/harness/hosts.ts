import { freePorts } from './ports.ts';

/** A machine that servers run on. */
export interface Host {
  readonly address: string;
  /** The command that runs another command there, with its arguments; none for this machine. */
  readonly enter: readonly string[];
}

/** The hosts of a run. The first server of each system is on the first of them, and so on. */
export interface Hosts {
  readonly hosts: readonly Host[];
  /** Finds ports that are free on all of them. */
  readonly freePorts: (count: number) => Promise<readonly number[]>;
}

/** A free port on a host, for a server. */
export interface Place {
  readonly host: Host;
  readonly port: number;
  /** The address of the host with the port. */
  readonly address: string;
}

const LOOPBACK: Host = { address: '127.0.0.1', enter: [] };
export const THIS_MACHINE: Hosts = { hosts: [LOOPBACK], freePorts };

/** Returns the host of the server with this number, from 0. */
export function hostOf({ hosts }: Hosts, server: number): Host {
  return hosts[server % hosts.length] ?? LOOPBACK;
}

/** Finds a place for each server of a system. */
export async function findPlaces(on: Hosts, servers: number): Promise<Place[]> {
  const ports = await on.freePorts(servers);
  return ports.map((port, server) => {
    const host = hostOf(on, server);
    return { host, port, address: `${host.address}:${port}` };
  });
}
