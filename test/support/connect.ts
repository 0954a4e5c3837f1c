import { type ConnectionOptions, connect, type NatsConnection } from 'nats';
import { undo } from './undo.ts';

/** Connects to a NATS server. The connection closes after the test, or with `owner`. */
export async function connectTo(url: string, options: ConnectionOptions = {}, owner = undo): Promise<NatsConnection> {
  const connection = await connect({ servers: url, ...options });
  owner.add(() => connection.close());
  return connection;
}
