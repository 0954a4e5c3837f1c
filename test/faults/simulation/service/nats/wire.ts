/* The part of the NATS client protocol that stele uses: https://docs.nats.io/reference/reference-protocols/nats-protocol */

export interface Published {
  readonly subject: string;
  readonly reply: string | undefined;
  /** The headers, followed by the payload. */
  readonly bytes: Uint8Array;
  readonly headerBytes: number;
}

export type Operation =
  | { readonly type: 'PING' }
  | { readonly type: 'SUB'; readonly id: string; readonly subject: string; readonly queue: string | undefined }
  /** `afterMessages` is 0 for an end at once. */
  | { readonly type: 'UNSUB'; readonly id: string; readonly afterMessages: number }
  | ({ readonly type: 'PUB' } & Published);

const CRLF = Buffer.from('\r\n');
export const PONG = Buffer.from('PONG\r\n');

/** Parses what a client has sent. The package `nats` never splits an operation between two writes. */
export function* operationsIn(frame: Uint8Array): Generator<Operation> {
  const all = Buffer.from(frame);
  for (let at = 0; at < all.length;) {
    const end = all.indexOf(CRLF, at);
    const [verb, first = '', ...rest] = all.toString('latin1', at, end).split(' ');
    at = end + CRLF.length;
    if (verb === 'PING') yield { type: verb };
    if (verb === 'SUB') yield { type: verb, subject: first, id: rest.pop() ?? '', queue: rest.pop() };
    if (verb === 'UNSUB') yield { type: verb, id: first, afterMessages: Number(rest.pop() ?? 0) };
    if (verb !== 'PUB' && verb !== 'HPUB') continue;
    const bytes = all.subarray(at, at + Number(rest.pop()));
    at += bytes.length + CRLF.length;
    const headerBytes = verb === 'HPUB' ? Number(rest.pop()) : 0;
    yield { type: 'PUB', subject: first, reply: rest.pop(), bytes, headerBytes };
  }
}

/** Encodes a message for the subscription with this id. */
export function deliveryOf({ subject, reply, bytes, headerBytes }: Published, id: string): Uint8Array {
  const to = reply === undefined ? `${subject} ${id}` : `${subject} ${id} ${reply}`;
  const line = headerBytes === 0 ? `MSG ${to} ${bytes.length}` : `HMSG ${to} ${headerBytes} ${bytes.length}`;
  return Buffer.concat([Buffer.from(line), CRLF, bytes, CRLF]);
}

export function noResponders(subject: string): Published {
  const bytes = Buffer.from('NATS/1.0 503\r\n\r\n');
  return { subject, reply: undefined, bytes, headerBytes: bytes.length };
}

export function denialOf(subject: string): Uint8Array {
  return Buffer.from(`-ERR 'Permissions Violation for Publish to "${subject}"'\r\n`);
}

export function greeting(payloadBytesMax: number, cluster: string | undefined): Uint8Array {
  const info = { server_id: 'simulated', version: '2.10.28', proto: 1, headers: true, max_payload: payloadBytesMax };
  return Buffer.from(`INFO ${JSON.stringify({ ...info, cluster })}\r\n`);
}

/** Returns the expression that matches the same subjects as a subscription. */
export function matcherOf(subject: string): RegExp {
  const tokens = subject.split('.').map((token) => WILDCARDS.get(token) ?? token.replaceAll(/\W/g, '\\$&'));
  return new RegExp(`^${tokens.join('\\.')}$`);
}

const WILDCARDS: ReadonlyMap<string, string> = new Map([
  ['*', '[^.]+'],
  ['>', '.+'],
]);
