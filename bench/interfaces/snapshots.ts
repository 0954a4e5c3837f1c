import { equal } from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { createInbox, type NatsConnection } from 'nats';
import { askJetStream } from '../../test/support/decisions-stream.ts';
import { PATIENCE_MS } from '../service/load/store.ts';

/* JetStream's way to back up and restore a bucket. Its library for Node has no calls for it. */

const CHUNK_BYTES = 131_072;

export interface Snapshot {
  readonly config: { readonly name: string };
  readonly state: { readonly messages: number };
}

export async function takeSnapshot(connection: NatsConnection, stream: string, file: string): Promise<Snapshot> {
  const inbox = createInbox();
  const subscription = connection.subscribe(inbox);
  const request = { deliver_subject: inbox, no_consumers: true, chunk_size: CHUNK_BYTES };
  const { error, config, state } = await askJetStream(connection, `STREAM.SNAPSHOT.${stream}`, request);
  equal(error, undefined);
  const chunks: Uint8Array[] = [];
  for await (const message of subscription) {
    if (message.data.length === 0) break;
    chunks.push(message.data);
    message.respond();
  }
  await writeFile(file, Buffer.concat(chunks), { flush: true });
  return { config, state } as Snapshot;
}

/** Restores a deleted stream on one server, and returns the number of its messages. */
export async function restoreSnapshot(connection: NatsConnection, { config, state }: Snapshot, file: string) {
  const request = { config: { ...config, num_replicas: 1 }, state };
  const { error, deliver_subject } = await askJetStream(connection, `STREAM.RESTORE.${config.name}`, request);
  equal(error, undefined);
  const send = (chunk: Uint8Array) => connection.request(String(deliver_subject), chunk, { timeout: PATIENCE_MS });
  const bytes = await readFile(file);
  for (let at = 0; at < bytes.length; at += CHUNK_BYTES) await send(bytes.subarray(at, at + CHUNK_BYTES));
  return (await send(new Uint8Array())).json<Partial<Snapshot>>().state?.messages;
}
