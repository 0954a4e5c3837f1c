// A candidate of either system. The benchmark tells it when to campaign and to resign, and it reports when it leads.
import { once } from 'node:events';
import { connect } from 'nats';
import { createRegisters } from '../../src/index.ts';
import { lead, type OwnTerm } from '../../src/recipes/index.ts';
import { createEtcdClient } from '../harness/systems/etcd-library.ts';
import { type Event, nowMs, type Role } from './candidates.ts';

/** Begins a campaign, and returns a function that resigns. */
type Campaign = () => () => void;

/** The part of `etcd3` that elects. */
interface Electing {
  election(name: string, ttlSeconds: number): { campaign(value: string): EtcdCampaign };
}

interface EtcdCampaign {
  on(event: 'elected' | 'error', listener: () => void): void;
  resign(): Promise<void>;
}

const { system, servers, electionName, leaseMs } = JSON.parse(process.argv[2] ?? '') as Role;
const tell = (type: Event['type']) => process.send?.({ type, atMs: nowMs() } satisfies Event);

async function ofStele(): Promise<Campaign> {
  const nats = await connect({ servers: [...servers], noRandomize: true, maxReconnectAttempts: -1 });
  const registers = createRegisters(nats);
  const work = async ({ signal }: OwnTerm) => {
    tell('began');
    await once(signal, 'abort');
    tell('ended');
  };
  return () => {
    const shutdown = new AbortController();
    lead(registers, electionName, work, { signal: shutdown.signal, leaseMs }).catch((error: unknown) => {
      if (error !== shutdown.signal.reason) throw error;
    });
    return () => shutdown.abort();
  };
}

async function ofEtcd(): Promise<Campaign> {
  const etcd = await createEtcdClient({ hosts: servers.map((server) => `http://${server}`) });
  const election = (etcd as unknown as Electing).election(electionName, leaseMs / 1_000);
  return () => {
    const campaign = election.campaign(String(process.pid));
    campaign.on('elected', () => tell('began'));
    campaign.on('error', () => tell('ended'));
    return () => {
      tell('ended');
      void campaign.resign();
    };
  };
}

const campaign = await (system === 'stele' ? ofStele() : ofEtcd());
let resign: (() => void) | undefined;
process.on('message', (order) => {
  if (order === 'campaign') resign = campaign();
  else resign?.();
});
process.on('disconnect', () => process.exit());
tell('ready');
