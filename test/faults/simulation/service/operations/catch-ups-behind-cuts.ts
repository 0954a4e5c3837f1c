import { sleep } from '../clients/sleep.ts';
import type { MemberHost } from '../member-host.ts';
import type { ServiceWorld } from '../service-world.ts';
import type { Outage } from './operation-checker.ts';

const SAMPLE_MS = 100;

/**
 * Records when a client is behind a cut link while all members of its region catch up after a start or a reconnect. Its
 * watches may then miss a write without a gap: see "Limits of a watch" in GUIDE.md.
 * @returns a function that returns those times for a client.
 */
export function recordCatchUpsBehindCuts(world: ServiceWorld, isOver: () => boolean): (client: string) => Outage[] {
  const { regions, nats, members, clients, timeline } = world;
  if (regions === undefined) return () => [];
  const times: (Outage & { readonly client: string })[] = [];
  /** The time of each connection. Those from before the faults count as old. */
  const connectedMs = new Map(nats.sockets.map((socket) => [socket, Number.NEGATIVE_INFINITY]));

  const isCatchingUp = ({ name, status }: MemberHost) => {
    const socket = nats.sockets.find(({ process }) => process.name === name);
    const sinceMs = socket && connectedMs.get(socket);
    if (status === undefined || sinceMs === undefined || sinceMs === Number.NEGATIVE_INFINITY) return false;
    return status.behindMs === null || timeline.nowMs - status.behindMs <= sinceMs;
  };
  const isBlind = (client: string) => {
    const near = members.filter(({ name }) => regions.of(name) === regions.of(client));
    return regions.isCutOff(client) && near.length > 0 && near.every(isCatchingUp);
  };
  const record = async () => {
    for (await sleep(SAMPLE_MS); !isOver(); await sleep(SAMPLE_MS)) {
      const { nowMs } = timeline;
      for (const socket of nats.sockets) if (!connectedMs.has(socket)) connectedMs.set(socket, nowMs);
      const blind = clients.map(({ process }) => process.name).filter(isBlind);
      times.push(...blind.map((client) => ({ client, fromMs: nowMs - SAMPLE_MS, toMs: nowMs })));
    }
  };
  void record();
  return (client) => times.filter((one) => one.client === client);
}
