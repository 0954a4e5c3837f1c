import { isTimeoutStatus } from '../attempt.ts';

/*
 * A response without the handler's async context comes from a deadline, or from a pool or a queue that works for the
 * handler. This guesses which, from the status and from what has called the sender. A deadline begins with a timer, and
 * creates nothing. A driver calls back from a connection that is older than the request.
 *
 * If the handler's response is taken for a deadline's, code that waits for its end waits for the lease. If a deadline's
 * is taken for the handler's, a handler that stops on `close` stops halfway.
 */

const hooks = globalThis.process?.getBuiltinModule?.('node:async_hooks');

/** Other resources, such as promises and reads of files, are made for one call, which a deadline may have begun. */
const CONNECTIONS = ['TCP', 'TLSWrap', 'Pipe', 'UDP', 'MessagePort'];

/** Returns whether a socket, a worker or a native addon has called the running code. */
export function isCalledByDriver(): boolean {
  // A promise has no resource, and its id is 0.
  if (!hooks?.executionAsyncId()) return false;
  const resource = hooks.executionAsyncResource();
  const name = resource.constructor?.name;
  // An addon has a plain object, and so has a tick.
  return name === 'Object' ? !('callback' in resource) : CONNECTIONS.includes(name);
}

/** A deadline may call a driver first, for example to queue the work. So its usual statuses never count. */
export const seemsOwn = (status: number, isFromDriver: boolean) =>
  status === 201 || (isFromDriver && status !== 202 && status !== 429 && !isTimeoutStatus(status));
