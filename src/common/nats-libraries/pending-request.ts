/*
 * The NATS libraries cannot cancel a request, so this file reaches into their table of pending requests. Where a wrapper
 * of the connection hides that table, a request stays in it until its timeout.
 */

/** An entry of that table, in `nats` 2 and in `nats-core` 3. */
export interface PendingRequest {
  /** If NATS denies a subject, the library rejects the oldest request that has it here. */
  requestSubject: string;
  /** Removes the request and its timer, and ends the wait for its reply. */
  cancel?(): void;
}

/** Members that the types of the NATS libraries lack. */
interface WithRequests {
  readonly protocol?: { readonly muxSubscriptions?: { add?: (request: PendingRequest) => void } };
}

/**
 * Sends a request, and finds its entry.
 * @param send calls `request` or `requestMany` of the connection with this subject.
 */
export function track<Reply>(connection: object, subject: string, send: () => Reply): [Reply, PendingRequest?] {
  const table = (connection as WithRequests).protocol?.muxSubscriptions;
  const add = table?.add;
  if (table === undefined || add === undefined) return [send()];
  let pending: PendingRequest | undefined;
  table.add = (request) => {
    if (request.requestSubject === subject) pending = request;
    add.call(table, request);
  };
  try {
    const reply = send();
    return pending === undefined ? [reply] : [reply, pending];
  } finally {
    table.add = add;
  }
}
