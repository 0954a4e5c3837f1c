import type { NatsConnection } from 'nats';
import type { Connection } from '../../client/connection.ts';
import { withPromptStop } from '../../common/nats-libraries/prompt-stop.ts';

/** Members that the types of the NATS libraries lack. */
interface Internals {
  readonly protocol?: {
    readonly heartbeats?: { cancel(): void };
    readonly transport?: { readonly socket?: { unref(): void } };
    sendCommand(...parts: unknown[]): void;
    flushPending(): void;
  };
}

/**
 * Makes a connection work under fake timers.
 * @param onSend is called for all that it sends.
 */
export function forTests(nats: NatsConnection, onSend: () => void): Connection & { unref(): void } {
  const { protocol } = nats as Internals;
  if (protocol !== undefined) {
    // Fake time passes faster than any server answers a ping.
    protocol.heartbeats?.cancel();
    const send = protocol.sendCommand.bind(protocol);
    protocol.sendCommand = (...parts) => {
      send(...parts);
      onSend();
      // The library leaves this to `queueMicrotask`, which Jest fakes.
      void Promise.resolve().then(() => protocol.flushPending());
    };
  }
  const requestMany = nats.requestMany.bind(nats) as Connection['requestMany'];
  // It lacks the means by which the client drops a connection whose server seems silent.
  return {
    ...(nats.info && { info: nats.info }),
    request: nats.request.bind(nats) as Connection['request'],
    requestMany: (subject, ...rest) => withPromptStop(nats, subject, requestMany(subject, ...rest)),
    subscribe: nats.subscribe.bind(nats),
    flush: () => nats.flush(),
    stats: () => nats.stats(),
    status: () => nats.status(),
    closed: () => nats.closed(),
    unref: () => protocol?.transport?.socket?.unref(),
  };
}
