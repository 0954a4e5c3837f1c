import type { ConnectionOptions, NatsConnection } from 'nats';
import { NatsUnfitError } from '../../common/contract/errors.ts';

/** The libraries that a project may have. Members and clients work with both. */
const LIBRARIES = ['nats', '@nats-io/transport-node'];

/**
 * Connects with the first NATS library that is installed.
 * @throws NatsUnfitError if there is none.
 */
export async function connectTo(servers: string, options: ConnectionOptions): Promise<NatsConnection> {
  let cause: unknown;
  for (const name of LIBRARIES) {
    const library: typeof import('nats') | undefined = await import(name).catch((error: unknown) => {
      cause = error;
    });
    if (library !== undefined) return await library.connect({ servers, ...options });
  }
  throw new NatsUnfitError(`A test cluster needs a NATS library. Install ${LIBRARIES.join(' or ')}.`, cause);
}
