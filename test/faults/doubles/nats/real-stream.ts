import { connect, type NatsConnection } from 'nats';
import { askJetStream, createDecisionsStream, jetStreamConfig } from '../../../support/decisions-stream.ts';
import { startNatsServer } from '../../../support/nats-server.ts';
import { undoAfterFile } from '../../../support/undo.ts';
import { STREAM } from './stream-side.ts';

/** Starts a server with JetStream for the tests of a file. */
export async function connectToJetStream(): Promise<NatsConnection> {
  const { config, remove } = await jetStreamConfig();
  undoAfterFile.add(remove);
  const server = await startNatsServer({ config });
  undoAfterFile.add(server.stop);
  const nats = await connect({ servers: server.url });
  undoAfterFile.add(() => nats.close());
  return nats;
}

/** Creates an empty stream of decisions, in place of any earlier one. */
export async function renewStream(nats: NatsConnection, settings: object = {}): Promise<void> {
  await askJetStream(nats, `STREAM.DELETE.${STREAM.name}`);
  await createDecisionsStream(nats, settings);
}
