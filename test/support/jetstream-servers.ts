import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect, type NatsConnection } from 'nats';
import { expect } from 'vitest';
import { NatsServers } from '../faults/torture/nats.ts';
import { askJetStream } from './decisions-stream.ts';
import type { Undo } from './undo.ts';

export interface JetStreamServers {
  readonly servers: NatsServers;
  /** Holds the files of all servers. */
  readonly directory: string;
  readonly nats: NatsConnection;
  /** Creates a stream with a replica on each server, and waits until it has a leader. */
  createStream(settings: { readonly name: string }): Promise<void>;
}

const PATIENT = { timeout: 120_000, interval: 200 };

/** Starts one server with JetStream, or a cluster of them. */
export async function startJetStream(count: number, undo: Pick<Undo, 'add'>): Promise<JetStreamServers> {
  const directory = await mkdtemp(join(tmpdir(), 'stele-jetstream-'));
  undo.add(() => rm(directory, { recursive: true, force: true }));
  const servers = await NatsServers.start(count, directory);
  undo.add(() => servers.stop());
  const nats = await connect({ servers: servers.urls, maxReconnectAttempts: -1, reconnectTimeWait: 50 });
  undo.add(() => nats.close());
  const createStream = async (settings: { readonly name: string }) => {
    const body = JSON.stringify({ ...settings, num_replicas: count });
    const create = () => nats.request(`$JS.API.STREAM.CREATE.${settings.name}`, body, { timeout: 2_000 });
    await expect.poll(async () => (await create()).json<{ error?: unknown }>().error, PATIENT).toBeUndefined();
    await expect.poll(() => askJetStream(nats, `STREAM.INFO.${settings.name}`), PATIENT).toHaveProperty('state');
  };
  return { servers, directory, nats, createStream };
}
