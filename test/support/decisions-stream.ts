import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { NatsConnection } from 'nats';
import { decisionsStreamSettings } from '../../src/common/contract/decisions-stream.ts';
import { subjectsOf } from '../../src/common/contract/subjects.ts';
import { createDecisionPublisher } from '../../src/node/nats/decision-publisher.ts';

/** A directory for the streams of a NATS server, and the configuration that says so. */
export async function jetStreamConfig(): Promise<{ config: string; directory: string; remove(): Promise<void> }> {
  const directory = await mkdtemp(join(tmpdir(), 'stele-jetstream-'));
  return {
    config: `jetstream { store_dir: ${JSON.stringify(directory)} }`,
    directory,
    remove: () => rm(directory, { recursive: true, force: true }),
  };
}

/** Asks JetStream's API, and gives its answer. */
export async function askJetStream(connection: NatsConnection, verb: string, body: object = {}) {
  const reply = await connection.request(`$JS.API.${verb}`, JSON.stringify(body), { timeout: 10_000 });
  return reply.json<Record<string, unknown>>();
}

/** Creates the stream that keeps one message for each register, whoever publishes it. */
export async function createDecisionsStream(connection: NatsConnection, changed: object = {}): Promise<void> {
  const settings = { ...decisionsStreamSettings(subjectsOf(), 1), ...changed };
  const { error } = await askJetStream(connection, `STREAM.CREATE.${settings.name}`, settings);
  if (error !== undefined) throw new Error(JSON.stringify(error));
}

/** Returns whether the stream has stored the decision of a register. */
export async function isInStream(connection: NatsConnection, name: string): Promise<boolean> {
  const request = { last_by_subj: subjectsOf().decidedOf(name) };
  return 'message' in (await askJetStream(connection, 'STREAM.MSG.GET.register_decided', request));
}

/** Publishes decisions as a member does, and waits until NATS has them. The stream may store them later. */
export async function publishDecisions(connection: NatsConnection, names: readonly string[], value = '"alice"') {
  const publish = createDecisionPublisher({ connection });
  for (const name of names) {
    const proposal = { opId: 'op-1', value: new TextEncoder().encode(value) };
    publish({ type: 'decided', name, decision: { ballot: { round: 2, member: 'n3', incarnation: 5 }, proposal } });
  }
  await connection.flush();
}
