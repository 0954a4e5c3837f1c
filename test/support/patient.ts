import type { Connection } from '../../src/index.ts';

/**
 * Options for a client whose test is not about time. By default a client repeats a request after a second, so on a busy
 * machine the service would see it twice, and a refusal would become an unknown outcome.
 */
export const PATIENT = { timeoutMs: 60_000, tryTimeoutMs: 30_000 } as const;

/**
 * Wraps a connection, so that a request waits for its reply, however short its timeout. A call with little time then ends
 * with the last reply, also on a busy machine.
 * @param unanswered the numbers, from 1, of the requests that get no reply. These keep their timeouts.
 */
export function unhurried<Given extends Pick<Connection, 'request'>>(
  connection: Given,
  unanswered: readonly number[] = [],
): Given {
  let requests = 0;
  const request: Connection['request'] = (subject, payload, options) => {
    requests += 1;
    const given = unanswered.includes(requests) ? options : { ...options, timeout: PATIENT.timeoutMs };
    return connection.request(subject, payload, given);
  };
  return Object.assign(Object.create(connection), { request });
}
